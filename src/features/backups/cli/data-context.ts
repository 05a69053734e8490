/** Gives commands access to the backups of a cluster's volumes, databases and OpenBAO. */

import type { ClusterCommand } from "../../../cli/context/with-cluster.ts";
import { machineSecretsIn } from "../../../cli/state/key-edits.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { identityIn } from "../../../operations/snapshots/identity.ts";
import { erasuresIn, markErasures } from "../operations/data/erasures.ts";
import { backupsIn, type DataBackups, dataAccess, dataOwner, dataPasswords } from "../operations/data/record.ts";
import type { DataContext } from "../operations/data/types.ts";
import { earlierPasswordsIn } from "../operations/earlier-keys.ts";

/**
 * Runs `work` with the items of the last successful `up`. The cluster only has to answer if `work` calls kubectl.
 * @returns undefined if only etcd can have backups
 */
export async function withDataContext<T>(
  { clusterState, downstream, cluster, store, kubeconfig: readKubeconfig, log }: ClusterCommand,
  work: (context: DataContext & DataBackups) => Promise<T>,
): Promise<T | undefined> {
  const backups = backupsIn(clusterState.outputs, downstream?.cluster);
  if (!backups || !store) return undefined;
  // The password of a downstream cluster follows from that of its management cluster.
  const identity = identityIn(
    machineSecretsIn(clusterState.deployed.resources),
    `the state of stack ${clusterState.stack.name}`,
  );
  const passwords = dataPasswords(
    identity.password,
    earlierPasswordsIn(clusterState.deployed.resources),
    downstream?.cluster,
  );
  const owner = dataOwner(clusterState.stored?.name ?? cluster.name, downstream?.cluster);
  // Commands copy this key into the cluster's namespaces.
  const ownSecret = downstream && valueAt(clusterState.outputs, ["downstreamBackupKeys", downstream.cluster]);
  const access = dataAccess(store.access, backups, ownSecret);
  const kubeconfig = await readKubeconfig();
  if (kubeconfig === undefined) throw new Error(`the state of cluster ${cluster.name} has no kubeconfig`);
  const messages = { progress: log, warn: (message: string): void => log(`warning: ${message}`) };
  const { kubectl } = LiveCluster.at(kubeconfig);
  return work({ ...backups, ...messages, cluster: owner, access, ...passwords, kubectl });
}

/** Updates the marks of the PVCs on erased disks, and their record. */
export function markLostVolumes({ downstream, files }: ClusterCommand, { kubectl, warn }: DataContext): Promise<void> {
  return markErasures(downstream ? undefined : erasuresIn(files), { kubectl, warn });
}
