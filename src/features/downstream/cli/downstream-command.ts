/** Gives a command a downstream cluster in the same form as the cluster of a stack. */
import { join } from "node:path";
import type { ClusterCommand } from "../../../cli/cluster-state/cluster-command.ts";
import type { ClusterState } from "../../../cli/cluster-state/cluster-state.ts";
import { RefusedError } from "../../../cli/conditions/condition-reader.ts";
import type { DownstreamName } from "../../../cli/project/downstream-names.ts";
import { messageOf } from "../../../model/message.ts";
import { controlPlanesOf } from "../../../operations/clients/cluster-nodes.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { readDownstreamCluster } from "../../../operations/managed/downstream-cluster.ts";
import { Store } from "../../../operations/snapshots/store.ts";
import { backupsIn } from "../../backups/operations/data/record.ts";
import { downstreamJob } from "../../backups/operations/scheduled-job.ts";
import { downstreamPrefix } from "../../backups/plan/store-settings.ts";
import { authorityInBundle, identityInBundle, readBundle } from "../operations/keys.ts";
import { describePause, pauseOf, readClusters } from "../operations/pause.ts";

/** Actions that also work without a control plane, because they can bring one back. */
const repairs = ["restore", "always"];

/** Actions that must not reach a node by the address of a machine that no longer exists. */
const changes = ["restore", "reboot", "defragment"];

/**
 * @param parent its management cluster
 * @returns undefined if it is not deployed
 * @throws Error if the management cluster does not answer
 */
export async function downstreamCommand(
  parent: ClusterCommand,
  name: DownstreamName,
  action = "always",
): Promise<ClusterCommand | undefined> {
  const { stack, cluster: own } = name;
  const management = new LiveCluster(parent.cluster);
  const clusters = await readClusters(management.kubectl).catch((error: unknown) => {
    throw new Error(`cannot reach ${own} without its management cluster ${stack}: ${messageOf(error)}`);
  });
  if (!clusters.has(own)) return undefined;
  const cause = pauseOf(clusters.get(own));
  if (cause === "management-restore" && changes.includes(action))
    throw new RefusedError(describePause(stack, own, cause));
  const cluster = await readDownstreamCluster(management, own);
  if (controlPlanesOf(cluster.nodes).length === 0 && !repairs.includes(action)) {
    throw new Error(`the downstream cluster ${own} has no control plane with an address yet`);
  }
  let bundle: Promise<string> | undefined;
  const secrets = (): Promise<string> => {
    bundle ??= readBundle(management.kubectl, own);
    return bundle;
  };
  return {
    clusterState: parent.clusterState,
    downstream: { ...name, management },
    cluster,
    files: join(parent.files, "downstream", own),
    folder: join(parent.folder, stack, own),
    ...downstreamBackups(parent.clusterState, parent.store, own),
    job: { name: downstreamJob(own), kubectl: management.kubectl },
    identity: async () => identityInBundle(await secrets(), own),
    authority: async (api) => authorityInBundle(await secrets(), own, api),
    kubeconfig: async () => cluster.storedKubeconfig?.(),
    log: parent.log,
  };
}

/** @param store of the management cluster */
export function downstreamBackups(
  clusterState: ClusterState,
  store: Store | undefined,
  cluster: string,
): Pick<ClusterCommand, "store" | "hasJob"> {
  return {
    store: store && new Store({ ...store.access, prefix: downstreamPrefix(store.access.prefix, cluster) }),
    hasJob: backupsIn(clusterState.outputs, cluster) !== undefined,
  };
}
