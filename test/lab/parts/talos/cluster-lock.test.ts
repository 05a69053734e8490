import assert from "node:assert/strict";
import { mock } from "node:test";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { ClusterLock } from "../../../../src/operations/guards/cluster-lock.ts";
import { Rejoin } from "../../../../src/operations/nodes/rejoin.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("the lock of a cluster", () => {
  let rig: Rig;
  let locks: ClusterLock[];
  let reported: string[];

  beforeEach(async () => {
    rig = await openRig("v1.13.9");
    locks = [];
    reported = [];
  });
  afterEach(async () => {
    mock.timers.reset();
    for (const lock of locks) await lock.release();
    rig.close();
  });

  function lockOf(command: string): ClusterLock {
    const lock = new ClusterLock({ ...rig.options, command, progress: (message) => void reported.push(message) });
    locks.push(lock);
    return lock;
  }

  const holder = () =>
    rig.kubernetes().get("coordination.k8s.io/v1", "Lease", "orrery-maintenance", "kube-system")?.spec.holderIdentity;

  /** Writes the lease like a run on another machine. */
  function renewElsewhere(renewTime = new Date().toISOString()): void {
    const metadata = { name: "orrery-maintenance", namespace: "kube-system" };
    const spec = { holderIdentity: "up on laptop", leaseDurationSeconds: 60, renewTime };
    rig.kubernetes().apply({ apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata, spec });
  }

  const keepRenewing = (time?: string) =>
    rig.lab.world.faults.add({ provider: "kubectl", kind: "meanwhile", happens: () => renewElsewhere(time) });

  it("is given to one of several runs that start together, and to the next one after it", async () => {
    for (const round of ["a new lease", "a released one"]) {
      const results = await Promise.allSettled(["up", "reboot", "rotate"].map((command) => lockOf(command).hold()));
      const reasons = results.flatMap((result) => (result.status === "rejected" ? String(result.reason) : []));
      assert.equal(reasons.length, 2, round);
      for (const reason of reasons) assert.match(reason, /another run is changing the nodes of cluster luna \(\w+ on /);
      for (const lock of locks) await lock.release();
      assert.equal(holder(), undefined);
    }
  });

  it("is refused in the same process while the holder still waits for the response to its write", async () => {
    let second: unknown;
    const happens = async () => {
      second = await lockOf("reboot").hold().catch(String);
    };
    rig.lab.world.faults.add({ provider: "kubectl", argument: "create", kind: "meanwhile", times: 1, happens });
    await lockOf("up").hold();
    assert.match(String(second), /another run is changing the nodes of cluster luna \(up on /);
    assert.match(holder(), /^up on /);
  });

  it("is taken in the same process from a run that has lost the response to its write", async () => {
    rig.lab.world.faults.add({ provider: "kubectl", argument: "create", kind: "lost", times: 1 });
    await lockOf("up").hold();
    assert.match(holder(), /^up on /);
    await lockOf("reboot").hold();
    assert.match(holder(), /^reboot on /);
  });

  it("is refused while another machine renews it, even when its clock is behind", async () => {
    const time = new Date(Date.now() - 300_000).toISOString();
    renewElsewhere(time);
    keepRenewing(time);
    await assert.rejects(lockOf("reboot").hold(), /\(up on laptop\); wait until it has ended/);
  });

  it("is taken from a killed run after its duration, and from an old one immediately", async () => {
    for (const [time, isWatched] of [
      [undefined, true],
      ["2025-01-01T00:00:00.000000Z", false],
    ] as const) {
      renewElsewhere(time);
      const startedMs = rig.lab.world.clock.nowMs;
      await lockOf("reboot").use(async () => {
        assert.match(holder(), /^reboot on /);
        assert.equal(rig.lab.world.clock.nowMs - startedMs >= 60_000, isWatched);
      });
    }
  });

  it("does not block a repair while the API is down, and is taken when it is back", async () => {
    const lock = lockOf("up");
    rig.lab.world.faults.add({ provider: "kubectl", kind: "error", message: "dial tcp: connection refused" });
    await lock.hold();
    assert.match(reported.join(), /continuing without the lock of cluster luna/);
    rig.lab.world.faults.clear();
    await lock.hold();
    assert.match(holder(), /^up on /);
  });

  it("stops a reboot after the drain if it was lost in the meantime", async () => {
    mock.timers.enable({ apis: ["Date"], now: Date.now() });
    const loseLock = () => {
      mock.timers.tick(61_000);
      renewElsewhere();
      keepRenewing();
    };
    rig.lab.world.faults.add({ operation: "drain", kind: "meanwhile", happens: loseLock, times: 1 });
    await assert.rejects(new Gate({ ...rig.options, lock: lockOf("reboot") }).reboot("node12"), /up on laptop/);
    assert.deepEqual(rig.events("node.drain", "node.reboot"), ["node.drain node12"]);
  });

  it("keeps `up` from uncordoning a node that a reboot has drained", async () => {
    const created = { machines: new Set<string>(), configurations: new Set<string>() };
    let result = "";
    const happens = async () => {
      result = await new Rejoin({ ...rig.options, created, lock: lockOf("up") }).run().then(() => "repaired", String);
    };
    rig.lab.world.faults.add({ operation: "drain", kind: "meanwhile", happens, times: 1 });
    await new Gate({ ...rig.options, lock: lockOf("reboot") }).reboot("node21");
    assert.match(result, /another run is changing the nodes of cluster luna \(reboot on /);
    assert.deepEqual(rig.events("node.reboot", "node.uncordon"), ["node.reboot node21", "node.uncordon node21"]);
  });
});
