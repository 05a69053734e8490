import { ClusterTools, type RunningCluster, type Tools } from "../clients/cluster-tools.ts";
import { kubectlFor } from "../clients/kubectl.ts";
import { KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import type { GateNode } from "../health/health.ts";
import { type Life, lifeOf } from "./life.ts";
import { answerOf } from "./life-answer.ts";

/**
 * Returns the lives of the nodes of a silent host. Adds an unknown one if all other nodes are silent too, because the fault
 * can then be in the network of this machine.
 * @param kubeconfig path of the stored file
 */
export function livesOnHost(lost: readonly GateNode[], cluster: RunningCluster, kubeconfig: string): Promise<Life[]> {
  return new ClusterTools(cluster).use(async ({ talosctl, kubectl: fromTalos }) => {
    // Kubernetes can answer although the Talos API of no control plane does.
    const kubectl: Tools["kubectl"] = () => fromTalos().catch(() => new KubernetesNodes(kubectlFor(kubeconfig)));
    const others = cluster.nodes.filter((node) => !lost.includes(node));
    const [lives, answers] = await Promise.all([
      lifeOf(lost, cluster, { talosctl, kubectl }),
      Promise.all(others.map((node) => answerOf(node, talosctl))),
    ]);
    if (others.length === 0 || answers.some(({ kind }) => kind !== "silent" && kind !== "unknown")) return lives;
    return [...lives, { state: "unknown", reason: `no other node of cluster ${cluster.name} answers either` }];
  });
}
