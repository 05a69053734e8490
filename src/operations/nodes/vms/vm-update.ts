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
  /** Whether the VM was imported from another tool. Pulumi then leaves its devices and volumes alone. */
  isImported: boolean;
  /** The disk encryption of the VM's cluster. @default none */
  diskEncryption?: DiskEncryption;
  /**
   * The disks and devices that Orrery has stored as its own. Until it has stored the disks, all disks of the VM's
   * Pulumi resource count as its own.
   */
  record: Pick<VmRecord, "spareVolumes" | "devices"> & { disks: readonly RecordedDisk[] };
}
