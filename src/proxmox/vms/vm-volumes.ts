/** The volumes in the inputs or outputs of a VM. Pure functions. */
import type { VmAddress } from "./vm-control.ts";

/** Inputs or outputs of a VM, as hooks receive them. */
export type VmValues = Record<string, unknown>;

export interface VmDisk {
  interface: string;
  datastoreId: string;
  size: number;
  /** @default the provider creates a volume */
  pathInDatastore?: string;
  aio?: string;
  queues?: number;
  speed?: Record<string, number | undefined>;
}

export const cloudInit = "cloud-init drive";

export function addressOf(vm: VmValues | undefined): VmAddress {
  return { vmId: Number(vm?.vmId), host: String(vm?.nodeName) };
}

/** Omits the empty entry that the provider reads for a missing disk. */
export function disksOf({ disks }: VmValues = {}): VmDisk[] {
  return Array.isArray(disks) ? disks.filter((disk) => disk?.interface) : [];
}

/** Returns the storage of each volume, by a name for messages. */
export function storagesOf(vm: VmValues = {}): Map<string, string> {
  const small = Object.entries({ [cloudInit]: vm.initialization, "EFI disk": vm.efiDisk, "TPM state": vm.tpmState });
  const all = [...small, ...disksOf(vm).map((disk) => [disk.interface, disk])] as [string, VmDisk | undefined][];
  return new Map(all.flatMap(([name, volume]) => (volume?.datastoreId ? [[name, volume.datastoreId]] : [])));
}

/** Returns the names of the volumes that an update moves to another storage. */
export function movedVolumes(state: VmValues | undefined, next: VmValues | undefined): string[] {
  const before = storagesOf(state);
  // A failed move has deleted the cloud-init drive. This counts as a move, because the provider takes the same steps.
  if (state?.initialization && !before.has(cloudInit)) before.set(cloudInit, "");
  return [...storagesOf(next)].flatMap(([name, storage]) => ((before.get(name) ?? storage) === storage ? [] : name));
}

/** Returns the format of the cloud-init drive. One on a block storage has none. */
export function driveFormatOf({ initialization }: VmValues = {}): string | undefined {
  return (initialization as { fileFormat?: string } | undefined)?.fileFormat || undefined;
}
