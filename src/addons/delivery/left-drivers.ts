/** Finds the CSI drivers of Ceph that another add-on takes over. Pure functions. */
import type { AddonPlan, KubernetesObject } from "../addon.ts";
import { allDriverObjects, hasCephDrivers } from "../ceph-drivers.ts";
import { plannedObjects } from "./moved-objects.ts";
import { objectResourceName } from "./object-names.ts";

/**
 * Returns the deployed drivers and their accounts that must stay in the cluster, by the names of their resources. The
 * other add-on's chart adopts them by name, possibly long after `up`. A driver that it does not adopt keeps running,
 * and still needs its service accounts.
 * @param stored names of the deployed resources
 */
export function leftDrivers(
  cluster: string,
  addons: readonly AddonPlan[],
  stored: { has(resource: string): boolean },
): Map<string, KubernetesObject> {
  const rook = addons.find(({ name }) => name === "rook-ceph");
  if (!rook || !addons.some((addon) => addon !== rook && hasCephDrivers(addon))) return new Map();
  const planned = plannedObjects(cluster, addons);
  return new Map(
    allDriverObjects()
      .map((object) => [objectResourceName(cluster, rook, object), object] as const)
      .filter(([resource]) => stored.has(resource) && !planned.has(resource)),
  );
}
