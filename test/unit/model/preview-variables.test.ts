import assert from "node:assert/strict";
import { engineCommandOf } from "../../../src/model/engine-command.ts";
import { guards } from "../../../src/model/guards.ts";
import {
  failingRefusals,
  failingRefusalsOf,
  failsPreview,
  includesEdits,
} from "../../../src/model/preview-variables.ts";
import { refused, unknown } from "../../../src/model/verdict.ts";

describe("a preview of Pulumi", () => {
  const script = "--exec-kind auto.local";
  // The last column lists the unpublished releases that it plans with.
  for (const [line, env, failing, releases] of [
    ["preview -s luna", {}, "certain", "edited new"],
    ["pre --diff", {}, "certain", "edited new"],
    ["-v 3 preview", {}, "certain", "edited new"],
    ["preview --target urn", {}, "certain", "edited new"],
    ["preview --expect-no-changes", {}, "certain", ""],
    ["preview", { PULUMI_OPTION_EXPECT_NO_CHANGES: "true" }, "certain", ""],
    ["preview --expect-no-changes=false", {}, "certain", "edited new"],
    ["preview", { ORRERY_FAIL_ON_REFUSAL: "0" }, "none", "edited new"],
    ["preview", { ORRERY_AFTER_SHARED: "0" }, "certain", ""],
    ["up -s luna", {}, "decisions", ""],
    ["up --refresh", {}, "none", ""],
    ["up -s luna", { ORRERY_AFTER_SHARED: "1" }, "decisions", ""],
    ["up -m preview --target urn", {}, "certain", ""],
    ["up --exclude urn", {}, "certain", ""],
    ["up --replace urn", {}, "certain", ""],
    ["up --target urn --refresh", {}, "none", ""],
    ["destroy --preview-only --target urn", {}, "none", ""],
    [`preview ${script}`, {}, "none", "new"],
    [`preview ${script} --target urn`, {}, "none", "new"],
    [`preview ${script}`, { ORRERY_AFTER_SHARED: "1", ORRERY_FAIL_ON_REFUSAL: "certain" }, "certain", "edited new"],
    [`preview ${script}`, { ORRERY_FAIL_ON_REFUSAL: "certain" }, "certain", ""],
    ["", {}, "none", "new"],
    ["", { ORRERY_AFTER_SHARED: "0" }, "none", ""],
    ["", { ORRERY_FAIL_ON_REFUSAL: "0" }, "none", "new"],
  ]) {
    it(`fails for ${failing} refusals in \`${line}\` with ${JSON.stringify(env)}`, () => {
      const command = engineCommandOf(line.split(" "), env);
      assert.equal(failingRefusalsOf(command, env), failing);
      assert.equal(["edited", "new"].filter((each) => includesEdits(command, each === "new", env)).join(" "), releases);
    });
  }
});

describe("the refusals that fail a preview", () => {
  const [ofGit] = Object.entries(guards).find(([, { refusal }]) => refusal === "waitsForGit");
  const verdicts = [
    refused("no"),
    refused("down", { isProvisional: true }),
    { ...refused("still in Git"), guard: ofGit },
    unknown("silent"),
  ];
  for (const [value, expected] of [
    ["certain", [true, false, false, false]],
    ["1", [true, true, true, false]],
    ["true", [true, true, true, false]],
    ["0", [false, false, false, false]],
    ["false", [false, false, false, false]],
  ]) {
    it(`with ORRERY_FAIL_ON_REFUSAL=${value}`, () => {
      const failing = failingRefusals({ ORRERY_FAIL_ON_REFUSAL: value });
      assert.deepEqual(
        verdicts.map((verdict) => failsPreview(verdict, failing)),
        expected,
      );
    });
  }

  it("are only open decisions inside `up`", () => {
    const open = { ...refused("x needs a decision"), guard: "open-decisions" };
    assert.deepEqual(
      [open, ...verdicts].filter((verdict) => failsPreview(verdict, "decisions")),
      [open],
    );
  });

  it("are left to the command without the variable", () => {
    assert.deepEqual([failingRefusals({}), failingRefusals({ ORRERY_FAIL_ON_REFUSAL: "" })], [undefined, undefined]);
  });
});
