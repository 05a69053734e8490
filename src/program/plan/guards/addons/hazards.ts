/** Tells whether a harmful setting that an add-on reports is new, or already deployed. */
import type { AddonPlan } from "../../../../addons/addon.ts";
import { leavesOf } from "../../../../config/leaf-values.ts";
import type { Deployed } from "../../../../model/facts.ts";

/**
 * Returns whether the state proves that a harmful value is new. For an add-on from Git, it only can in a new cluster.
 * @param value undefined for a hazard of the add-on as a whole
 */
export function isNewValue({ name, values, fromGit }: AddonPlan, value: unknown, deployed?: Deployed): boolean {
  if (!deployed) return false;
  if (deployed.nodes.size === 0) return true;
  const isIn = (tree: unknown) => leavesOf(tree).some(({ leaf }) => leaf === value);
  if (fromGit || (value !== undefined && !isIn(values))) return false;
  const running = deployed.chartOf?.(name);
  if (running) return value !== undefined && running.values !== undefined && !isIn(running.values);
  return !deployed.urns?.some((urn) => urn.includes(name));
}
