import { messageOf } from "../../facts/message.ts";
import { type NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { changedPathsOf } from "./configuration-diff.ts";

/** Number of nodes that are queried at the same time. */
const atOnce = 8;

type AppliedNode = NodeAddress & { configuration: string };

/**
 * Compares the machine configuration that each node runs with the one that was applied to it. The provider never reads
 * it back, so a refresh does not find these changes. Returns paths, and no values.
 * @param talosconfig path of the file
 */
export async function manualChanges(nodes: AppliedNode[], talos: string, talosconfig: string): Promise<string[]> {
  const talosctl = new Talosctl(talos, talosconfig);
  const compare = async ({ configuration, ...node }: AppliedNode) => {
    try {
      const paths = changedPathsOf(configuration, await talosctl.machineConfiguration(node, { timeoutSeconds: 20 }));
      return paths.length > 0
        ? [`${node.name}: the machine configuration was changed by hand: ${paths.join(", ")}`]
        : [];
    } catch (error) {
      return [`${node.name}: the machine configuration cannot be read: ${messageOf(error)}`];
    }
  };
  const found: string[][] = [];
  for (let first = 0; first < nodes.length; first += atOnce) {
    found.push(...(await Promise.all(nodes.slice(first, first + atOnce).map(compare))));
  }
  return found.flat();
}
