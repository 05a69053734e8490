import { type NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { observeRunning } from "../picture/running.ts";
import { type ExpectedSystem, systemDifference } from "../picture/running-differences.ts";
import { changedPathsOf } from "./configuration-diff.ts";

type AppliedNode = NodeAddress & { configuration: string; system?: ExpectedSystem };

/**
 * Compares the system and the machine configuration that each node runs with those that it was given. The provider never
 * reads them back, so a refresh does not find these changes. Returns paths of a configuration, and no values.
 * @param talosconfig path of the file
 */
export async function manualChanges(nodes: AppliedNode[], talos: string, talosconfig: string): Promise<string[]> {
  const answers = await observeRunning(nodes, new Talosctl(talos, talosconfig));
  return nodes.flatMap(({ name, configuration, system }) => {
    const answer = answers.get(name);
    if (!answer?.isKnown) return [`${name}: the machine configuration cannot be read: ${answer?.reason}`];
    const difference = system && systemDifference(answer.value, system);
    const paths = changedPathsOf(configuration, answer.value.configuration());
    return [
      ...(difference ? [`${name}: ${difference.text}`] : []),
      ...(paths.length > 0 ? [`${name}: the machine configuration was changed by hand: ${paths.join(", ")}`] : []),
    ];
  });
}
