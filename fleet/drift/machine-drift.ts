import { manualChanges } from "../../operations/configuration/manual-changes.ts";
import { nameOf, typeOf } from "../progress/urn.ts";
import type { ExportedState } from "../resume/repair.ts";

/**
 * Returns the differences between the machine configurations in a state and those that the nodes run.
 * @param state with secrets in plain text
 * @param talosconfig path of the file
 */
export function machineDrift(state: ExportedState, talos: string, talosconfig: string): Promise<string[]> {
  const nodes = (state.deployment?.resources ?? [])
    .filter((each) => typeOf(each.urn) === "ConfigurationApply" && !each.delete)
    .map(({ urn, inputs = {} }) => ({
      name: nameOf(urn),
      address: String(revealed(inputs.node)),
      configuration: String(revealed(inputs.machineConfigurationInputWo)),
    }));
  return manualChanges(nodes, talos, talosconfig);
}

/** An exported secret contains its value as JSON. */
function revealed(value: unknown): unknown {
  const { plaintext } = Object(value);
  return typeof plaintext === "string" ? revealed(JSON.parse(plaintext)) : value;
}
