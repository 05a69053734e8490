import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { errorWasReported, isProgramProcess } from "../../../../src/operations/sdk-patches/program-process.ts";

describe("the process of a program, in the installed SDK", () => {
  const script = createRequire(import.meta.url).resolve("@pulumi/pulumi/cmd/run");

  it("is recognized by its main file", () => {
    assert.equal(isProgramProcess(script), true);
    assert.equal(isProgramProcess(), false);
  });

  it("has the exit code for errors that it has reported", () => {
    const [, code] = /ExitedAfterLoggingUserActionableMessage = (\d+)/.exec(readFileSync(script, "utf8")) ?? [];
    assert.equal(Number(code), errorWasReported);
  });
});
