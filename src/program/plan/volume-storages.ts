/** The storages that the tokens of proxmox-csi reach. */

import { offersOf } from "../../addons/plan/offers.ts";
import type { ClusterPlan } from "./cluster-plan.ts";

/** Returns the storages of the cluster's own add-on proxmox-csi. */
export function volumeStorages({ config }: Pick<ClusterPlan, "config">): string[] {
  return offersOf(config)["proxmox-csi"]?.storageClasses.map(({ storage }) => storage) ?? [];
}
