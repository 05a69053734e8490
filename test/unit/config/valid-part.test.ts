import assert from "node:assert/strict";
import { z } from "zod";
import { validPart } from "../../../src/config/valid-part.ts";

const schema = z.strictObject({
  id: z.number(),
  count: z.number().default(3),
  names: z.array(z.string()).default([]),
  inner: z.strictObject({ size: z.number().optional() }).default({}),
});

describe("validPart", () => {
  const cases: [string, unknown, unknown][] = [
    ["a valid value", { id: 1, count: 5 }, { id: 1, count: 5, names: [], inner: {} }],
    ["without an unknown key", { id: 1, cuont: 5 }, { id: 1, count: 3, names: [], inner: {} }],
    ["without a wrong value", { id: 1, count: "five" }, { id: 1, count: 3, names: [], inner: {} }],
    ["without wrong entries of a list", { id: 1, names: [1, "a", 2] }, { id: 1, count: 3, names: ["a"], inner: {} }],
    [
      "without nested wrong values",
      { id: 1, inner: { size: "x", sice: 2 } },
      { id: 1, count: 3, names: [], inner: {} },
    ],
    ["nothing if a required key is missing", { count: 5 }, undefined],
    ["nothing if a required key is wrong", { id: "one" }, undefined],
    ["nothing if the type is wrong", "id: 1", undefined],
  ];
  for (const [what, value, expected] of cases) {
    it(`returns ${what}`, () => {
      const before = structuredClone(value);
      assert.deepEqual(validPart(schema, value), expected);
      assert.deepEqual(value, before, "the value itself does not change");
    });
  }
});
