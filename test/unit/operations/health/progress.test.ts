import assert from "node:assert/strict";
import { mock } from "node:test";
import { stoppedBy } from "../../../../machines/tools/run-tool.ts";
import { kubeletReason } from "../../../../operations/health/node-health.ts";
import { normalPhase } from "../../../../operations/health/normal-phases.ts";
import { reporting } from "../../../../operations/health/progress.ts";

describe("the progress of a wait", () => {
  afterEach(() => mock.timers.reset());

  it("shows a normal phase as such, and its cause once it lasts", async () => {
    mock.timers.enable({ apis: ["Date"] });
    const reason = "no controller manager on another control plane has worked as leader yet";
    const messages: string[] = [];
    const poll = reporting(
      "waiting",
      (message) => messages.push(message),
      async () => [reason],
    );
    assert.deepEqual(await poll(), [reason]);
    mock.timers.tick(180_000);
    await poll();
    assert.deepEqual(messages, ["waiting: the controller manager is taking over", `waiting: ${reason}`]);
  });

  it("tells a reboot from a fault", () => {
    const kubelet = (state: string, event: string) =>
      kubeletReason({ name: "a", address: "10.0.0.1" }, { state, event });
    const failed = "talosctl get machinestatus on a (10.0.0.1) failed: connection error:";
    assert.equal(normalPhase(kubelet("Preparing", "Running pre state")), "the kubelet on a is starting");
    assert.equal(normalPhase(`${failed} dial tcp: connection refused`), "a has not answered yet");
    for (const fault of [
      kubelet("Waiting", "Error running Containerd(kubelet), going to restart forever"),
      `${failed} x509: certificate has expired`,
      "the scheduler on a is not ready with its current configuration (CrashLoopBackOff)",
      "a: it is installing Talos, and cannot pull its installer: dial tcp: i/o timeout",
    ])
      assert.equal(normalPhase(fault), undefined);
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
