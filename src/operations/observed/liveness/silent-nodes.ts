/** Finds the nodes on which Talos does not answer as a node of their cluster. */

import { observe } from "../../../model/observation.ts";
import { mapConcurrently } from "../../../model/worker-pool.ts";
import type { RunningCluster } from "../../clients/cluster-description.ts";
import type { GateNode } from "../../clients/cluster-nodes.ts";
import { LiveCluster } from "../../clients/live-cluster.ts";
import { findWaiting } from "../find-machine.ts";
import { type Answer, answerOf, isFaulty } from "./talos-probe.ts";

const parallelProbes = 32;

export interface SilentNode {
  node: GateNode;
  answer: Answer;
}

/** Probes each node once. Bare metal in maintenance mode is also found at its `maintenanceAddress`. */
export async function findSilentNodes(cluster: RunningCluster): Promise<SilentNode[]> {
  const tools = await new LiveCluster(cluster).connect();
  const probe = async (node: GateNode): Promise<SilentNode[]> => {
    const answer = await answerOf(node, tools.talosctl);
    if (answer.kind === "running") return [];
    if ("status" in answer || isFaulty(answer)) return [{ node, answer }];
    // The node only counts as empty once its machine is identified.
    const seen = await observe(() => findWaiting(node, tools));
    return [{ node, answer: seen.isKnown && seen.value ? { kind: "empty", status: seen.value.status } : answer }];
  };
  return (await mapConcurrently(cluster.nodes, parallelProbes, probe)).flat();
}
