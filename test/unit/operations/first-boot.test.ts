import assert from "node:assert/strict";
import { FirstBoots } from "../../../src/operations/nodes/vms/first-boot.ts";
import type { Answer } from "../../../src/operations/observed/liveness/talos-probe.ts";
import type { VmAddress } from "../../../src/proxmox/vms/vm-control.ts";

describe("the first boot of a VM", () => {
  const node = { name: "lunawk01", address: "10.102.0.21" };
  const vm = { vmId: 102021, host: "pve02" };
  const refused: Answer = { kind: "closed", reason: "connection refused" };
  const waiting = { kind: "empty", status: { stage: "maintenance" } } as Answer;
  const interval = process.env.ORRERY_POLL_INTERVAL_MS;
  before(() => Object.assign(process.env, { ORRERY_POLL_INTERVAL_MS: "1" }));
  after(() => {
    if (interval === undefined) delete process.env.ORRERY_POLL_INTERVAL_MS;
    else process.env.ORRERY_POLL_INTERVAL_MS = interval;
  });

  /** @param answerOf gets the numbers of resets and of probes so far */
  function open(
    answerOf: (resets: number, probes: number) => Answer,
    { isCreated = true, isProven = true, failure = "" } = {},
  ) {
    const resets: VmAddress[] = [];
    let probes = 0;
    const boots = new FirstBoots({
      createProbe: async () => async () => answerOf(resets.length, probes++),
      newVms: { hasCreated: () => isCreated, proveCreated: async () => (isProven ? vm : undefined) },
      vms: { reset: async (each) => void (failure ? assert.fail(failure) : resets.push(each)) },
      vmOf: () => vm,
      healthTimeoutSeconds: 60,
      log: () => {},
    });
    return { boots, resets };
  }

  it("is reset once if it hangs, and then no more", async () => {
    const { boots, resets } = open(() => refused);
    await assert.rejects(boots.require(node), {
      message: [
        "lunawk01 does not answer at 10.102.0.21, even after a reset of its VM: connection refused",
        'Talos can hang on its first boot while it reads the cloud-init drive: if the console of VM 102021 stops at "downloading config", or shows maintenance mode without the address 10.102.0.21, run `qm reset 102021` on pve02, then run `up` again',
        "if the console shows maintenance mode with that address, check the route from this machine to port 50000 of 10.102.0.21",
      ].join("\n"),
    });
    await assert.rejects(boots.requireIfCreated(node));
    assert.deepEqual(resets, [vm]);
  });

  it("is not reset if it is slow, answers with an error, or cannot be probed", async () => {
    const slow = (_: number, probes: number) => (probes < 50 ? refused : waiting);
    const failing = (kind: "error" | "unknown") => (): Answer => ({ kind, reason: "" });
    for (const answerOf of [slow, failing("error"), failing("unknown")]) {
      const { boots, resets } = open(answerOf);
      await boots.require(node);
      assert.deepEqual(resets, []);
    }
  });

  it("is not reset after the node has answered or has got a configuration, because it can be installing", async () => {
    const answered = open((_, probes) => (probes === 0 ? waiting : refused));
    await answered.boots.require(node);
    await answered.boots.requireIfCreated(node);
    const configured = open(() => refused);
    configured.boots.exempt(node.name);
    await configured.boots.requireIfCreated(node);
    assert.deepEqual([...answered.resets, ...configured.resets], []);
  });

  it("only gets the command if another run has created the VM, or if it is no longer the recorded one", async () => {
    for (const options of [{ isCreated: false }, { isProven: false }]) {
      const { boots, resets } = open(() => refused, options);
      await assert.rejects(boots.require(node), /0\.21: connection refused\n.*`qm reset 102021` on pve02/);
      assert.deepEqual(resets, []);
    }
  });

  it("reports a reset that Proxmox VE refuses", async () => {
    const { boots } = open(() => refused, { failure: "VM is locked" });
    await assert.rejects(boots.require(node), /its VM could not be reset \(VM is locked\).*qm reset/s);
  });
});
