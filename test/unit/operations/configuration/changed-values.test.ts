import assert from "node:assert/strict";
import { referenceTo } from "../../../../src/config/secret-text.ts";
import { changedValues } from "../../../../src/operations/configuration/changed-values.ts";
import { publicRecord } from "../../../../src/operations/configuration/public-values.ts";
import { parseDocuments } from "../../../../src/talos/config/configuration-diff.ts";

describe("old and new values of a machine configuration", () => {
  const secret = `"${referenceTo("a")}"`;
  const cases: [what: string, running: string, next: string, expected: string, oldPatch?: string, newPatch?: string][] =
    [
      ["plain values", "a: x", "a: 2", 'a: "x" -> 2'],
      ["a new document", "", "kind: K\nname: n\nb: [x]", 'K/n: nothing -> {b: ["x"]}'],
      ["a changed secret", "a: x", "a: z", "a: [hidden] -> [hidden]", `a: ${secret}`, `a: ${secret}`],
      ["a secret that has left a list", "a: [x, z]", "a: [z]", 'a: [[hidden], "z"] -> ["z"]', `a: [${secret}, z]`],
      ["a value that becomes a secret", "a: x", "a: z", "a: [hidden] -> [hidden]", "a: x", `a: ${secret}`],
      ["a node without a record", "a: 1234", "a: z", 'a: [hidden] -> "z"', ""],
      ["a node that does not run its record", "a: x", "a: z", 'a: [hidden] -> "z"', "a: w"],
      ["a secret that equals another setting", "a: x\nb: x", "b: x", "a: [hidden] -> nothing", `a: ${secret}\nb: x`],
      ["a password in plain text", "password: x", "{}", "password: [hidden] -> nothing"],
      ["a password in a URL", "{}", "a: http://u:p@h", "a: nothing -> [hidden]"],
      [
        "a secret that stays in a list",
        "a: [x]",
        "a: [x, z]",
        'a: [[hidden]] -> [[hidden], "z"]',
        "a: [x]",
        `a: [${secret}, z]`,
      ],
      ["a token as the user of a URL", "{}", "a: https://abc@h/m.yaml", "a: nothing -> [hidden]"],
      ["a signed URL", "{}", "a: https://h/m.yaml?sig=abc", "a: nothing -> [hidden]"],
      [
        "other names of secrets",
        "{}",
        "a: {DB_PASS: x, hmacSecret: x}",
        "a: nothing -> {DB_PASS: [hidden], hmacSecret: [hidden]}",
      ],
      ["a file with one line", "{}", "content: x", "content: nothing -> [hidden]"],
      ["files", 'a: "x\\nz"', 'a: "x\\nzz"', "a: [3 bytes] -> [4 bytes]"],
      [
        "long values",
        `a: ${"x".repeat(400)}1`,
        `a: ${"x".repeat(400)}2`,
        `a: ...${"x".repeat(40)}1" -> ...${"x".repeat(40)}2"`,
      ],
    ];
  for (const [what, running, next, expected, oldPatch = running, newPatch = next] of cases) {
    it(`are formatted for ${what}`, () => {
      const [before = "", after = ""] = [oldPatch, newPatch].map((text) => publicRecord(parseDocuments(text)));
      assert.deepEqual(changedValues(running, next, { before, after }), [expected]);
    });
  }
});
