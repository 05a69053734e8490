import assert from "node:assert/strict";
import { mock } from "node:test";
import { Leaders } from "../../../../src/operations/health/leader-election.ts";
import { pauses } from "../../../../src/util/clock.ts";

describe("the check of the leaders", () => {
  /** Returns the reason after each of these processes has been seen with the lease, which it has not renewed. */
  async function reasonAfter(...holders: string[]) {
    const leaders = new Leaders();
    let reasons = [];
    for (const holderIdentity of holders) {
      const api = {
        mirrorPods: async () => [{ name: "kube-scheduler-node11", isElected: true }],
        kubectl: async () => JSON.stringify({ spec: { holderIdentity } }),
      };
      reasons = await leaders.reasons({ ...api, kubernetes: api });
    }
    return reasons[0];
  }

  it("polls a proven leader until it renews its lease, and accepts no other holder instead", async () => {
    const lease = (second: number, holderIdentity = "node11_a") => ({
      holderIdentity,
      acquireTime: new Date(0),
      renewTime: new Date(second * 1000),
    });
    const check = async (...specs: object[]) => {
      let waitedMs = 0;
      const sleep = mock.method(pauses, "sleep", async (ms: number) => {
        waitedMs += ms;
      });
      const api = {
        mirrorPods: async () => [{ name: "kube-scheduler-node11", isElected: true }],
        kubectl: async () => JSON.stringify({ spec: specs.length > 1 ? specs.shift() : specs[0] }),
      };
      const reasons = await new Leaders().reasons({ ...api, kubernetes: api }).finally(() => sleep.mock.restore());
      return { works: reasons.length === 0, waitedMs };
    };
    assert.deepEqual(await check(lease(20), lease(20), lease(22)), { works: true, waitedMs: 1000 });
    assert.deepEqual(await check(lease(20)), { works: false, waitedMs: 3000 });
    assert.equal((await check(lease(20), lease(22, "node12_a"))).works, false);
    assert.equal((await check(lease(16), lease(18))).works, false);
  });

  it("does not blame a process that has held the lease before a reboot", async () => {
    assert.equal((await reasonAfter("node11_a", "node11_a", "node11_b")).text, "no scheduler has worked as leader yet");
  });

  it("is shown as progress while no process has failed", async () => {
    assert.equal((await reasonAfter("node11_a")).phase, "the scheduler is taking over");
  });

  it("names a process that has taken the lease and lost it", async () => {
    assert.match(await reasonAfter("node11_a", "node11_b", "node11_c"), /scheduler on node11 stops when it becomes/);
  });
});
