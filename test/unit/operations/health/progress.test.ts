import assert from "node:assert/strict";
import { mock } from "node:test";
import { stoppedBy } from "../../../../machines/tools/run-tool.ts";
import { failure } from "../../../../operations/clients/talosctl.ts";
import { reporting, unmetBy } from "../../../../operations/health/progress.ts";

describe("the progress of a wait", () => {
  afterEach(() => mock.timers.reset());

  it("shows a normal phase as such, and its cause once it lasts", async () => {
    mock.timers.enable({ apis: ["Date"] });
    const reason = "no controller manager on another control plane has worked as leader yet";
    const messages: string[] = [];
    const poll = reporting(
      "waiting",
      (message) => messages.push(message),
      async () => [{ text: reason, phase: "the controller manager is taking over" }],
    );
    assert.deepEqual(await poll(), [reason]);
    mock.timers.tick(180_000);
    await poll();
    assert.deepEqual(messages, ["waiting: the controller manager is taking over", `waiting: ${reason}`]);
  });

  it("tells a reboot from a fault", () => {
    const failed = (stderr: string) =>
      failure("talosctl get", { name: "a", address: "10.0.0.1" }, { code: 1, stdout: "", stderr });
    assert.equal(unmetBy(failed("connection error: dial tcp: connection refused")).phase, "a has not answered yet");
    for (const fault of [failed("connection error: x509: certificate has expired"), new Error("dial tcp: i/o timeout")])
      assert.equal(unmetBy(fault), fault.message);
  });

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
