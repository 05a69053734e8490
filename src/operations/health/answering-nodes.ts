import { observe } from "../../model/observation.ts";
import { mapConcurrently } from "../../model/worker-pool.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { LiveCluster } from "../clients/live-cluster.ts";

const nodesAtOnce = 32;

/**
 * Returns the nodes that answer a request for their machine configuration, which later checks of `status` reuse. The
 * answer proves that Talos runs with this cluster's credentials. The timeout is short, because `status` then examines
 * the other nodes in more detail.
 */
export async function findAnsweringNodes(cluster: RunningCluster): Promise<string[]> {
  const { talosctl } = await new LiveCluster(cluster).connect();
  const names = await mapConcurrently(cluster.nodes, nodesAtOnce, async (node) => {
    const configuration = await observe(() => talosctl.machineConfiguration(node, { timeoutSeconds: 5 }));
    return configuration.isKnown ? [node.name] : [];
  });
  return names.flat();
}
