import type { Observation } from "../../../model/observation.ts";
import type { RecordedDisk, VmRecord } from "../../../model/vm-record.ts";
import type { VmConfig } from "../../../proxmox/vms/vm-control.ts";
import type { VmValues } from "../../../proxmox/vms/vm-volumes.ts";
import type { DiskEncryption } from "../../../talos/config/disk-key.ts";

/** The update of a VM, as the checks see it. */
export interface VmUpdate {
  stack: string;
  /** The VM in the state. */
  old: VmValues;
  next: VmValues;
  config: Observation<VmConfig>;
  /** Whether the provider leaves its devices and volumes alone. */
  isImported: boolean;
  /** Of its cluster. @default none */
  diskEncryption?: DiskEncryption;
  /** The parts of it that are ours. Until its disks are recorded, these are the ones in the state. */
  record: Pick<VmRecord, "spareVolumes" | "devices"> & { disks: readonly RecordedDisk[] };
}
