/**
 * A VM's record lists the identity, disks and devices that are proven to belong to one of the stack's VMs. The state
 * has the records as outputs of components, because a refresh overwrites the inputs and outputs of a VM with those of
 * whichever guest has its ID.
 */

export interface DiskPlace {
  storage: string;
  sizeGiB: number;
}

export interface RecordedDisk extends DiskPlace {
  interface: string;
  /** ID of the volume, such as `local-lvm:vm-100-disk-1`. @default an `up` has begun to create the disk */
  volume?: string;
  /**
   * Storage and size that Orrery last gave the disk.
   * @default the disk was not moved or enlarged by hand, or the stack file now has the new values
   */
  planned?: DiskPlace;
}

export interface VmRecord {
  vmId: number;
  host: string;
  /** SMBIOS UUID, in lower case. Orrery never changes it, because `diskEncryption: nodeID` derives its key from it. */
  uuid?: string;
  macAddress?: string;
  /** Time of its creation in seconds, which a clone and a restored backup keep. Old VMs have none. */
  ctime?: number;
  /** Addresses on its cloud-init drive, which a copy keeps too. */
  ipConfig?: string;
  /** Its disks, including detached ones. @default they are not proven yet */
  disks?: RecordedDisk[];
  /** Unused volumes from before the VM's first record, or left by a move to another storage. @default none */
  spareVolumes?: string[];
  /**
   * Sizes that the VM's disks had when a move left `spareVolumes` behind, to recognize those volumes. @default there
   * are none, or Orrery 1.8 has written the record
   */
  formerSizesGiB?: number[];
  /** Its other devices, such as `usb mapping=zigbee`, apart from NICs. @default they are not recorded yet */
  devices?: string[];
  /** Whether an `up` might have replaced this VM, and failed before it recorded the new one. @default false */
  mayBeReplaced?: true;
}

/**
 * `TalosCluster` stores the records before the first change of a run. The component `DeletionGuard`, which depends on
 * all other resources, stores them with the VMs that the run has created or changed, but only if the run succeeds.
 */
export interface VmRecords {
  /** Grows with each run that starts with other records than the stored ones. */
  revision: number;
  /** By the name of the VM's resource. */
  vms: Record<string, VmRecord>;
}

export const noVmRecords: VmRecords = { revision: 0, vms: {} };

/** Returns the records with the highest revision, and of those the last. @param stored in the order of writing */
export function newestVmRecords(stored: readonly (VmRecords | undefined)[]): VmRecords | undefined {
  const known = stored.filter((each): each is VmRecords => typeof each?.revision === "number");
  return known.toSorted((a, b) => a.revision - b.revision).at(-1);
}
