import assert from "node:assert/strict";
import { stoppedBy } from "../../../../machines/tools/run-tool.ts";
import { reporting } from "../../../../operations/health/progress.ts";

describe("the progress of a wait", () => {
  it("is no longer reported after the engine has ended", async () => {
    const [engine, messages] = [new AbortController(), []];
    const poll = reporting(
      "waiting",
      (message) => messages.push(message),
      async () => [engine.signal.aborted ? "aborted" : "not ready"],
    );
    await stoppedBy(engine.signal, poll);
    engine.abort();
    assert.deepEqual(await stoppedBy(engine.signal, poll), ["aborted"]);
    assert.deepEqual(messages, ["waiting: not ready"]);
  });
});
