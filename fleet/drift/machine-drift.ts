import { messageOf } from "../../facts/message.ts";
import { Talosctl } from "../../operations/clients/talosctl.ts";
import { changedPathsOf } from "../../operations/configuration/configuration-diff.ts";
import { nameOf, typeOf } from "../progress/urn.ts";
import type { ExportedState } from "../resume/repair.ts";

/** Number of nodes that are queried at the same time. */
const atOnce = 8;

/**
 * Compares the machine configuration that each node runs with the one that was applied to it. The provider never reads
 * it back, so a refresh does not find these changes. Returns paths, and no values.
 * @param state with secrets in plain text
 * @param talosconfig path of the file
 */
export async function machineDrift(state: ExportedState, talos: string, talosconfig: string): Promise<string[]> {
  const talosctl = new Talosctl(talos, talosconfig);
  const applied = (state.deployment?.resources ?? []).filter(
    (each) => typeOf(each.urn) === "ConfigurationApply" && !each.delete,
  );
  const found: string[] = [];
  const compare = async ({ urn, inputs = {} }: (typeof applied)[number]) => {
    const node = { name: nameOf(urn), address: String(revealed(inputs.node)) };
    try {
      const running = await talosctl.machineConfiguration(node, { timeoutSeconds: 20 });
      const paths = changedPathsOf(String(revealed(inputs.machineConfigurationInputWo)), running);
      if (paths.length > 0)
        found.push(`${node.name}: the machine configuration was changed by hand: ${paths.join(", ")}`);
    } catch (error) {
      found.push(`${node.name}: the machine configuration cannot be read: ${messageOf(error)}`);
    }
  };
  for (let first = 0; first < applied.length; first += atOnce)
    await Promise.all(applied.slice(first, first + atOnce).map(compare));
  return found;
}

/** An exported secret contains its value as JSON. */
function revealed(value: unknown): unknown {
  const { plaintext } = Object(value);
  return typeof plaintext === "string" ? revealed(JSON.parse(plaintext)) : value;
}
