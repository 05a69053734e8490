import { observe } from "../../model/observation.ts";
import { mapConcurrently } from "../../model/worker-pool.ts";
import { ClusterTools, type RunningCluster } from "../clients/cluster-tools.ts";

const nodesAtOnce = 32;

/**
 * Returns the names of the nodes that send their machine configuration, which later checks reuse. The answer proves
 * that Talos runs with this cluster's credentials, so these nodes need no probe. The timeout is short, because a node
 * that fails is probed afterwards.
 */
export function findAnsweringNodes(cluster: RunningCluster): Promise<string[]> {
  return new ClusterTools(cluster).use(async ({ talosctl }) => {
    const names = await mapConcurrently(cluster.nodes, nodesAtOnce, async (node) => {
      const configuration = await observe(() => talosctl.machineConfiguration(node, { timeoutSeconds: 5 }));
      return configuration.isKnown ? [node.name] : [];
    });
    return names.flat();
  });
}
