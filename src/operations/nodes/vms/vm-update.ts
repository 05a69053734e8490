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
  /** The disk encryption of the VM's cluster. @default none */
  diskEncryption?: DiskEncryption;
  /** The disks and devices that Orrery owns. Until the disks are recorded, the disks in the state count as owned. */
  record: Pick<VmRecord, "spareVolumes" | "devices"> & { disks: readonly RecordedDisk[] };
}
