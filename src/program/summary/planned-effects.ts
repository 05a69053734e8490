/** Collects the effects of a preview, from the reports of the program and the deletions of the engine. */
import { type Effect, effectsOfChange, effectsOfUpgrade, effectsOfWarning } from "../../model/effects.ts";
import { types } from "../../model/resource-types.ts";
import { fullTypeOf, nameOf } from "../../model/urn.ts";
import { labelOf } from "./labels.ts";
import type { Change, Plan, Reported } from "./plan.ts";

/**
 * Lists what a plan does to running nodes and their data, such as reboots.
 * The result is sorted, because the order of the engine's events varies.
 */
export function plannedEffects({ changes, comparison }: Plan, reported: Reported): Effect[] {
  const { upgrade, warnings } = reported;
  const hasNewTalos = comparison?.before.release?.talos !== comparison?.after.release?.talos;
  const ofChanges = changes.flatMap(({ urn }) => {
    const change = reported.changes.get(urn);
    if (!change) return [];
    // Assume a reboot for a new Talos version, even if the preview could not ask any node.
    const isUpgraded = change.impact === "unknown" && hasNewTalos && !upgrade;
    return effectsOfChange(nameOf(urn), isUpgraded ? { what: "upgrade of Talos", impact: "reboot" } : change);
  });
  return [
    ...ofChanges,
    ...changes.flatMap(lossOf),
    ...(upgrade ? effectsOfUpgrade(upgrade) : []),
    ...[...warnings.values()].flatMap(effectsOfWarning),
  ].sort((a, b) => a.text.localeCompare(b.text, "en", { numeric: true }));
}

function lossOf({ urn, operation }: Change): Effect[] {
  if (operation !== "delete" && operation !== "replace") return [];
  const [type, node] = [fullTypeOf(urn), nameOf(urn)];
  const isReplaced = operation === "replace";
  if (type === types.volumeClaim) {
    return [{ kind: "data-loss", text: `${labelOf(urn)}${isReplaced ? ", which is created again" : ""}` }];
  }
  const text = `${node}: its VM and all its disks${isReplaced ? ", which are created again" : ""}`;
  return type === types.vm ? [{ kind: "data-loss", node, text }] : [];
}
