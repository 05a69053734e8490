/** Lists the Proxmox storages that the API tokens of proxmox-csi must be able to use. */

import { offersOf } from "../../addons/plan/offers.ts";
import type { ClusterPlan } from "./cluster-plan.ts";

/** Returns the storages of the cluster's own add-on proxmox-csi. */
export function volumeStorages({ config }: Pick<ClusterPlan, "config">): string[] {
  return offersOf(config)["proxmox-csi"]?.storageClasses.map(({ storage }) => storage) ?? [];
}
