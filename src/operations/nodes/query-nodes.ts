import type { Deployed } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { whileAnswering } from "../../util/idle-timeout.ts";
import { ToolError } from "../../util/run-tool.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { clusterInState } from "../observed/deployed-nodes.ts";

/** Asks nodes at their addresses in the state, and returns the answers by name. Nodes that give none are left out. */
export async function askDeployed<T>(
  talos: string,
  deployed: Deployed,
  names: readonly string[],
  ask: (talosctl: Talosctl, node: NodeAddress) => Promise<T>,
): Promise<Map<string, T>> {
  const answers = new Map<string, T>();
  const cluster = { ...clusterInState(deployed), talos };
  const nodes = cluster.nodes.filter(({ name }) => names.includes(name));
  if (nodes.length === 0) return answers;
  try {
    const { talosctl } = await new LiveCluster(cluster).connect();
    const askNode = async (node: NodeAddress) => {
      const answer = await observe(() => ask(talosctl, node));
      if (answer.isKnown) answers.set(node.name, answer.value);
    };
    await whileAnswering(() => Promise.all(nodes.map(askNode)));
  } catch (error) {
    // If a tool is missing, no node answers.
    if (!(error instanceof ToolError)) throw error;
  }
  return answers;
}
