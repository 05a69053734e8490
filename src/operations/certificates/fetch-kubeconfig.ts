import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { controlPlanesOf, queryControlPlanes } from "../clients/cluster-nodes.ts";
import { ClusterTools, type RunningCluster } from "../clients/cluster-tools.ts";

/** Returns a new kubeconfig from the first control plane that answers. It trusts all accepted authorities. */
export function fetchKubeconfig(cluster: RunningCluster, signal?: AbortSignal): Promise<KubeconfigText> {
  return new ClusterTools(cluster, signal).use(({ talosctl }) =>
    queryControlPlanes(controlPlanesOf(cluster.nodes), (node) => talosctl.kubeconfig(node)),
  );
}
