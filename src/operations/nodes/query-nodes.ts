import type { Deployed } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { whileAnswering } from "../../util/idle-timeout.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { clusterInState, withTalosctl } from "../observed/deployed-nodes.ts";

/** Asks nodes at their addresses in the state, and returns the answers by name. Nodes that give none are left out. */
export async function askDeployed<T>(
  talos: string,
  deployed: Deployed,
  names: readonly string[],
  ask: (talosctl: Talosctl, node: NodeAddress) => Promise<T>,
): Promise<Map<string, T>> {
  const answers = new Map<string, T>();
  const nodes = clusterInState(deployed).nodes.filter(({ name }) => names.includes(name));
  if (nodes.length === 0) return answers;
  const work = (talosctl: Talosctl) =>
    Promise.all(
      nodes.map(async (node) => {
        const answer = await observe(() => ask(talosctl, node));
        if (answer.isKnown) answers.set(node.name, answer.value);
      }),
    );
  await whileAnswering(() => withTalosctl(talos, deployed, work, []));
  return answers;
}
