/** Distinguishes control plane nodes that have lost their etcd data from nodes that are only unreachable. */
import type { ClusterFacts, Deployed } from "../../../model/facts.ts";
import { observe } from "../../../model/observation.ts";
import { etcdState } from "../../clients/bootstrap-state.ts";
import { controlPlanesOf, type GateNode } from "../../clients/cluster-nodes.ts";
import { LiveCluster, type Tools } from "../../clients/live-cluster.ts";
import { clusterInState } from "../../observed/deployed-nodes.ts";
import { findMachine } from "../../observed/find-machine.ts";
import { createdIn, gateNodesOf } from "../running-cluster.ts";

export async function dataOf(
  node: GateNode,
  tools: Tools,
): Promise<"unconfigured" | "empty" | "has-cluster" | "not-ready"> {
  const stage = (await findMachine(node, tools))?.status.stage;
  if (stage === "maintenance") return "unconfigured";
  return stage === "installing" ? "empty" : (await etcdState(tools.talosctl, node)).state;
}

/**
 * Returns whether all deployed control plane nodes have lost their etcd data: a node has lost it if its VM is gone, or
 * if it reports that it is empty. `up` then installs the nodes, and stops for a restore before it changes an add-on.
 */
export async function hasLostEtcd(facts: ClusterFacts, deployed: Deployed): Promise<boolean> {
  const cluster = clusterInState(deployed, facts.name);
  const { machines } = createdIn({ facts, deployed });
  const planned = gateNodesOf(facts);
  const isLost = async ({ name }: GateNode): Promise<boolean> => {
    const node = planned.find((each) => each.name === name);
    if (!node || machines.has(name)) return node !== undefined;
    const data = await observe(async () => dataOf(node, await new LiveCluster(cluster).connect()));
    return data.isKnown && (data.value === "unconfigured" || data.value === "empty");
  };
  const lost = await Promise.all(controlPlanesOf(cluster.nodes).map(isLost));
  return lost.length > 0 && lost.every(Boolean);
}
