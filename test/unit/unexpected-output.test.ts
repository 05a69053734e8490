import assert from "node:assert/strict";
import { checkJson, checkOutput, expecting } from "../lab/support/unexpected-output.ts";

describe("the check of a command's output", () => {
  const line = "luna: 1 updated\n  unknown: Node lunacp01: cannot read its user volumes";
  const refusal = /unexpected output/;

  it("fails for an unknown state and for stack traces, also in JSON", () => {
    for (const text of [line, new TypeError("x").stack, "panic: x\n\ngoroutine 1 [running]:"]) {
      assert.throws(() => checkOutput(text), refusal);
      assert.throws(() => checkJson(JSON.stringify({ error: text })), refusal);
    }
    checkOutput('error: unknown stack "x"\n  at least one node');
  });

  it("only allows the expected lines, and only meanwhile", async () => {
    await expecting(/lunacp01/, async () => checkOutput(line));
    await assert.rejects(
      expecting(/lunacp02/, async () => checkOutput(line)),
      refusal,
    );
    assert.throws(() => checkOutput(line), refusal);
  });
});
