/** Adds the CSI drivers to a Rook that does not create them. Pure functions. */
import type { ClusterConfig } from "../../config/index.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { hasChange } from "../../model/defaults/changes.ts";
import type { AddonPlan, ClusterFacts } from "../addon.ts";
import { driverAccounts, driverObjects, driverValues, hasCephDrivers, withoutDrivers } from "../ceph-drivers.ts";
import { inRange } from "../charts/version-range.ts";
import { withoutPaths } from "../merge.ts";
import { versionGroup } from "../versions/upgrade-rules.ts";
import { withContent } from "./addon-content.ts";

const rook = "rook-ceph";

/**
 * Moves the driver settings from the values of Rook's chart into objects for the drivers. Adds no drivers if a custom
 * add-on has them, or if the stack file sets `allowBreaking` to leave them to another tool.
 */
export function withCephDrivers(addons: AddonPlan[], config: ClusterConfig, facts: ClusterFacts): AddonPlan[] {
  const lacksDrivers = addons.some(({ name, version }) => name === rook && inRange(version, withoutDrivers));
  if (!lacksDrivers || !hasChange(facts, "cephDrivers")) return addons;
  const hasOthers =
    addons.some(hasCephDrivers) ||
    versionGroup(rook).some((name) => valueAt(config.addons, [name, "chart", "allowBreaking"]) === true);
  const moved = driverValues.map((key) => `csi.${key}`);
  return withContent(addons, rook, ({ values, objectsBefore, objects }) => ({
    values: withoutPaths(values, moved),
    ...(!hasOthers && {
      objectsBefore: [...objectsBefore, ...driverAccounts(Object(values.csi))],
      objects: [...objects, ...driverObjects(Object(values.csi))],
    }),
  }));
}
