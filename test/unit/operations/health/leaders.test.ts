import assert from "node:assert/strict";
import { Leaders } from "../../../../operations/health/leaders.ts";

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
      reasons = await leaders.reasons({ kubectl: async () => api });
    }
    return reasons[0];
  }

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
