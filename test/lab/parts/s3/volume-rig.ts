import type { RollBackContext } from "../../../../src/features/backups/operations/data/types.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { openRig } from "../talos/operations-rig.ts";
import { openBucketRig } from "./bucket-rig.ts";

/** A cluster with VolSync, and its bucket. */
export async function openVolumeRig() {
  const rig = await openRig("v1.13.9", [11]);
  const { world, folder, talos } = rig.lab;
  const { access, files, close } = await openBucketRig(world, folder);
  const api = rig.kubernetes();
  api.define({
    "volsync.backube/v1alpha1/ReplicationSource": true,
    "volsync.backube/v1alpha1/ReplicationDestination": true,
    "helm.toolkit.fluxcd.io/v2/HelmRelease": true,
    "snapshot.storage.k8s.io/v1/VolumeSnapshotClass": false,
  });
  const warnings: string[] = [];
  const { kubectl } = new LiveCluster(rig.options.cluster);
  const context: RollBackContext = {
    cluster: "luna",
    kubectl,
    access,
    password: "password",
    schedule: "37 0 * * *",
    keepDays: 14,
    keepAtLeast: 7,
    isLost: async () => false,
    progress() {},
    warn: (text) => void warnings.push(text),
  };
  return {
    world,
    api,
    files,
    context,
    warnings,
    /** Runs the controllers first. */
    list: (type: string) => talos.kubernetes()?.list(rig.machineOf("node11").active?.clusterId ?? "", type) ?? [],
    close(): void {
      close();
      rig.close();
    },
  };
}
