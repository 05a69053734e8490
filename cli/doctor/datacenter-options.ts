/** Source: github.com/proxmox/pve-cluster: src/PVE/DataCenterConfig.pm; pve-manager, 9.3.1: PVE/API2/Cluster.pm (`get_options`). */
import type { NextIdOption } from "../../machines/proxmox/vms/vm-id-status.ts";
import type { Get } from "./findings.ts";

interface DatacenterOptions {
  "next-id"?: NextIdOption;
  /** The flag is 0 or 1, as a number or as text. */
  "token-policy"?: { "require-privilege-separation"?: number | string };
}

/** Returns no options if the request fails. They only add advice, and other checks report a missing `Sys.Audit`. */
export function readOptions(get: Get): Promise<DatacenterOptions> {
  return get<DatacenterOptions>("/cluster/options").catch(() => ({}));
}
