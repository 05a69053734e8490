/** Reads from a preview which nodes `up` reboots. */
import { nameOf } from "../../facts/urn.ts";
import type { StackOutcome } from "../run/outcome.ts";

/**
 * Returns the name of a node once for each of its reboots: for its VM, an upgrade, its configuration, or a repair.
 * @param hasNewTalos decides if the preview could not ask the nodes
 */
export function rebootsOf(
  node: string,
  { changes, warnings, upgrade }: Pick<StackOutcome, "changes" | "warnings" | "upgrade">,
  hasNewTalos: boolean,
): string[] {
  const names = (text = "") => text.split(/[ ,:]/).includes(node);
  // A node also reboots for other extensions, with the same version.
  const isUpgraded = upgrade ? names(/^ +Talos .*/m.exec(upgrade)?.[0]) : hasNewTalos;
  const changed = changes.filter(
    ({ urn, effect = "" }) => nameOf(urn) === node && /with a reboot|with a drain and a restart/.test(effect),
  );
  const repaired = warnings.filter((text) => names(text) && /`up` (drains and )?(reboots|restarts) it/.test(text));
  return Array(Number(isUpgraded) + changed.length + repaired.length).fill(node);
}
