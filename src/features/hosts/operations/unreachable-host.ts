import type { RunningCluster } from "../../../operations/clients/cluster-description.ts";
import type { GateNode } from "../../../operations/clients/cluster-nodes.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { type Life, lifeOf } from "../../../operations/observed/liveness/liveness.ts";
import { answerOf } from "../../../operations/observed/liveness/talos-probe.ts";

/**
 * Returns the lives of the nodes of a silent host. Adds an unknown one if all other nodes are silent too, because the fault
 * can then be in the network of this machine.
 */
export async function livesOnHost(lost: readonly GateNode[], cluster: RunningCluster): Promise<Life[]> {
  const tools = await new LiveCluster(cluster).connect();
  const others = cluster.nodes.filter((node) => !lost.includes(node));
  const [lives, answers] = await Promise.all([
    lifeOf(lost, cluster, { ...tools, kubectl: tools.orStored().kubectl }),
    Promise.all(others.map((node) => answerOf(node, tools.talosctl))),
  ]);
  if (others.length === 0 || answers.some(({ kind }) => kind !== "silent" && kind !== "unknown")) return lives;
  return [...lives, { state: "unknown", reason: `no other node of cluster ${cluster.name} answers either` }];
}
