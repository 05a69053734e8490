import type { Versions } from "../../model/facts.ts";
import type { KubeconfigPath } from "../../model/kubeconfig.ts";
import { ClusterTools, type RunningCluster } from "../clients/cluster-tools.ts";
import { KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import { quickKubectl } from "../clients/query-cluster.ts";

/** Time for all answers of Talos. */
const answerMs = 10_000;

/**
 * Returns the known versions that the nodes run, by name. Kubernetes keeps the last report of a kubelet that has
 * stopped, so Talos is asked about such a node.
 * @param kubeconfig undefined if Kubernetes does not answer
 */
export async function readNodeVersions(
  cluster: RunningCluster,
  kubeconfig: KubeconfigPath | undefined,
): Promise<Map<string, Partial<Versions>>> {
  const found = new Map<string, Partial<Versions>>();
  const reports = kubeconfig ? await new KubernetesNodes(quickKubectl(kubeconfig)).nodes().catch(() => []) : [];
  for (const { name, versions, silence } of reports) if (versions && !silence) found.set(name, versions);
  const others = cluster.nodes.filter(({ name }) => !found.has(name));
  if (others.length === 0) return found;
  await new ClusterTools(cluster, AbortSignal.timeout(answerMs))
    .use(({ talosctl }) =>
      Promise.allSettled(others.map(async (node) => found.set(node.name, { talos: await talosctl.version(node) }))),
    )
    .catch(() => undefined);
  return found;
}
