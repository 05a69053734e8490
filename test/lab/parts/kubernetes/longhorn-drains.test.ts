import assert from "node:assert/strict";
import { exampleCluster } from "../../../unit/features/downstream/resources/example.ts";
import { installByHand, unplannedAddon } from "../../support/other-tools.ts";
import { ClusterApiRig } from "./cluster-api-rig.ts";

describe("Longhorn's disruption budgets in a downstream cluster", () => {
  it("let Cluster API delete workers, except the one with the last replica", async () => {
    const rig = new ClusterApiRig();
    const settle = async (): Promise<void> => {
      for (let round = 0; round < 6; round += 1) await rig.pass(200);
    };
    rig.write(exampleCluster("media", { workers: 2 }));
    await settle();
    const api = rig.inside("media");
    const values = { persistence: { defaultClassReplicaCount: 1 } };
    installByHand(api, unplannedAddon("longhorn", values), { release: "longhorn" });
    const metadata = { name: "data", namespace: "default" };
    api.apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: { storageClassName: "longhorn" } });
    await settle();
    const before = rig.machines("media-workers");
    // The machines of this rig have no disks, so Longhorn creates no replica.
    const { name: volumeName, namespace } = api.all("volumes.longhorn.io")[0]?.metadata ?? assert.fail();
    const spec = { volumeName, nodeID: before[0], healthyAt: "2026-01-01T00:00:00Z" };
    api.apply({ apiVersion: "longhorn.io/v1beta2", kind: "Replica", metadata: { name: "only", namespace }, spec });
    for (const name of before) rig.api.delete("cluster.x-k8s.io/v1beta2", "Machine", name, "media");
    await settle();
    assert.deepEqual(
      before.filter((name) => name in rig.vms),
      [spec.nodeID],
    );
  });
});
