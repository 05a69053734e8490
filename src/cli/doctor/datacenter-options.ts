/** Source: github.com/proxmox/pve-cluster: src/PVE/DataCenterConfig.pm; pve-manager, 9.3.1: PVE/API2/Cluster.pm (`get_options`). */

import { type Observation, observe } from "../../model/observation.ts";
import type { NextIdOption } from "../../proxmox/vms/vm-id-status.ts";
import type { Get } from "./findings.ts";

interface DatacenterOptions {
  "next-id"?: NextIdOption;
  /** The flag is 0 or 1, as a number or as text. */
  "token-policy"?: { "require-privilege-separation"?: number | string };
}

/** Without `Sys.Audit`, which another check reports, the answer lacks `next-id`. */
export function readOptions(get: Get): Promise<Observation<DatacenterOptions>> {
  return observe(() => get<DatacenterOptions>("/cluster/options"));
}
