import assert from "node:assert/strict";
import { withShortTraces } from "../../../src/util/short-traces.ts";

describe("short stack traces", () => {
  it("name the line of an error, and end with it", () => {
    const limit = Error.stackTraceLimit;
    const fail = () => {
      throw new Error("wrong");
    };
    assert.throws(() => withShortTraces(fail), { stack: /^Error: wrong\n +at .*short-traces\.test\.ts:\d+.*$/ });
    assert.equal(Error.stackTraceLimit, limit);
  });
});
