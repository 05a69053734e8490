import type { Versions } from "../../model/facts.ts";
import { optionalDetail } from "../../model/observation.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import type { Kubectl } from "../clients/kubectl.ts";
import { KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { NodeAddress } from "../clients/talosctl.ts";

/** Time for all answers of Talos. */
const answerSeconds = 10;

/**
 * Returns the known versions that the nodes run, by name. Kubernetes keeps the last report of a kubelet that has
 * stopped, so Talos is asked about such a node.
 * @param kubectl undefined if Kubernetes does not answer
 */
export async function readNodeVersions(
  cluster: RunningCluster,
  kubectl: Kubectl | undefined,
): Promise<Map<string, Partial<Versions>>> {
  const found = new Map<string, Partial<Versions>>();
  const reports = kubectl ? await optionalDetail(new KubernetesNodes(kubectl).nodes()) : [];
  for (const { name, versions, silence } of reports ?? []) if (versions && !silence) found.set(name, versions);
  const others = cluster.nodes.filter(({ name }) => !found.has(name));
  if (others.length === 0) return found;
  const tools = await optionalDetail(new LiveCluster(cluster, { seconds: answerSeconds }).connect());
  const ask = async (node: NodeAddress): Promise<void> => {
    const talos = tools && (await optionalDetail(tools.talosctl.version(node)));
    if (talos) found.set(node.name, { talos });
  };
  await Promise.all(others.map(ask));
  return found;
}
