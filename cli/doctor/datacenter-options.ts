/** Source: github.com/proxmox/pve-cluster: src/PVE/DataCenterConfig.pm; pve-manager, 9.3.1: PVE/API2/Cluster.pm (`get_options`). */
import type { Get } from "./findings.ts";

/** Flags are 0 or 1, as a number or as text. */
type Flags<Name extends string> = Partial<Record<Name, number | string>>;

interface DatacenterOptions {
  "next-id"?: Flags<"enforce" | "unique">;
  "token-policy"?: Flags<"require-privilege-separation">;
}

/** Returns no options if the request fails. They only add advice, and other checks report a missing `Sys.Audit`. */
export function readOptions(get: Get): Promise<DatacenterOptions> {
  return get<DatacenterOptions>("/cluster/options").catch(() => ({}));
}
