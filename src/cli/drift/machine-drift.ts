import { orrery, stackFileCommand } from "../../config/command-name.ts";
import { aboutStack } from "../../config/hint-context.ts";
import { types } from "../../model/resource-types.ts";
import { revealed } from "../../model/secret-marks.ts";
import { type ManualChange, manualChanges } from "../../operations/configuration/manual-changes.ts";
import { versionsIn } from "../../operations/observed/configured-versions.ts";
import { storedSystem } from "../../operations/observed/running-differences.ts";
import { reapplyHint } from "../../operations/pending-settings/machine-configuration.ts";
import { deployedOf } from "../state/deployed.ts";
import type { ExportedState } from "../state/format.ts";
import { storedIn } from "../state/format.ts";

/**
 * Returns the differences between the systems and machine configurations in a state and those that the nodes run.
 * @param state with secrets in plain text
 * @param talosconfig path of the file
 * @param stopped nodes that are off on purpose. @default none
 */
export function machineDrift(
  state: ExportedState,
  talos: string,
  talosconfig: string,
  stopped: string[] = [],
): Promise<ManualChange[]> {
  const deployed = deployedOf(revealed(state));
  const nodes = storedIn(state)
    .ofType(types.configurationApply)
    .filter(({ name }) => !stopped.includes(name))
    .map(({ name, inputs = {} }) => {
      const configuration = String(revealed(inputs.machineConfigurationInputWo ?? ""));
      const stored = storedSystem(deployed, name);
      // An imported node can keep another installer than that of its release.
      const system = stored && { ...stored, installer: versionsIn(configuration).installer };
      const hash = deployed.nodes.get(name)?.configurationHash;
      return { name, hash, system, address: String(revealed(inputs.node ?? "")), configuration };
    });
  return manualChanges(nodes, talos, talosconfig);
}

/** Returns the cause of a node's difference, and the command that ends it. */
export function describeManualChange(stack: string, change: ManualChange): string {
  const { node } = change;
  const up = orrery(`up ${stack}`);
  switch (change.kind) {
    case "unreadable":
      return `${node}: the machine configuration cannot be read: ${change.text}; to check the node, run \`${orrery(`status ${stack}`)}\``;
    case "older-system":
      return `${node}: ${change.text}; to upgrade and reboot it, run \`${orrery(`up ${stack} --refresh`)}\``;
    case "other-system":
      return `${node}: ${change.text}; to keep that, set it in the stack files and run \`${up}\`; to undo it, run ${stackFileCommand(`replace ${stack} ${node}`)}, which wipes its system disk`;
    case "other-hash":
      return `${node}: the machine configuration may have changed, but the state only has its hash since a refresh or an import; to compare it, run \`${up}\``;
    case "configuration": {
      const hint = aboutStack({ name: stack }, () => reapplyHint(stack, [node]));
      return `${node}: the machine configuration was changed by hand: ${change.paths.join(", ")}; ${hint}`;
    }
  }
}
