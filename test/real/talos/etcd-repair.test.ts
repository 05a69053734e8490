import assert from "node:assert/strict";
import { deployForSuite, realCluster } from "./support/suite.ts";

const cluster = await realCluster({ controlPlanes: { count: 1 }, workers: {} });

function setFlag(flag: string, timeoutSeconds?: number): void {
  const controlPlanePatches = [{ cluster: { etcd: { extraArgs: { [flag]: "5000" } } } }];
  cluster.edit(({ machine }) => Object.assign(machine, { controlPlanePatches }));
  cluster.setHealthTimeout(timeoutSeconds);
}

(cluster.driver.canReboot ? describe : describe.skip)("the only etcd member on real Talos", () => {
  deployForSuite(cluster, [], async () => {
    // The first up must also be repairable.
    setFlag("election-timout", 90);
    assert.match(await cluster.fail("up luna"), /Kubernetes is not available/);
    setFlag("snapshot-count");
    await cluster.succeed("up luna --only");
  });

  it("returns with its data when a misspelled flag is corrected", async () => {
    await cluster.createSecret("before");
    setFlag("election-timout", 60);
    assert.match(await cluster.fail("up luna --only"), /its etcd is not healthy/);
    setFlag("election-timeout");
    await cluster.succeed("up luna --only");
    assert.match(await cluster.talosctl("lunacp01", "logs", "etcd"), /--election-timeout=5000/);
    await cluster.assertComplete();
    assert.deepEqual(await cluster.secrets(), ["before"]);
  });
});
