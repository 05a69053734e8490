/**
 * Decides which disks of a VM are ours. The provider matches disks by their interface, and Proxmox VE gives a freed
 * interface and a freed volume name to the next disk, so the volume and the size must both match. Pure functions.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/disk/disk.go (`Read`, `Update`).
 */
import type { RecordedDisk, VmRecord } from "../../../model/vm-record.ts";
import { optionsIn, sizeGiBIn } from "./manual-settings.ts";
import { isPodVolume } from "./vm-changes.ts";
import type { VmConfig } from "./vm-control.ts";
import { disksOf, type VmValues } from "./vm-volumes.ts";

export interface AttachedDisk {
  interface: string;
  /** `local-lvm:vm-100-disk-2`, or the path of a device of the host. */
  volume: string;
  /** Undefined for a device of the host. */
  storage?: string;
  sizeGiB: number;
}

/** A disk of ours that is no longer at its interface. */
interface MisplacedDisk extends Required<RecordedDisk> {
  /** Its key in the configuration now: `unused0`, or another interface. */
  key: string;
}

const systemDisk = "scsi0";

/** Leaves out CD drives, and the volumes of pods, which leave the VM with the drain of their node. */
export function attachedDisks(config: VmConfig): AttachedDisk[] {
  const names = Object.keys(config).filter((name) => /^(ide|sata|scsi|virtio)\d+$/.test(name));
  return names.sort().flatMap((name) => {
    const { file: volume = "", media, size } = optionsIn(String(config[name]), "file");
    if (media === "cdrom" || isPodVolume(volume)) return [];
    return { interface: name, volume, storage: /^([^/:]+):/.exec(volume)?.[1], sizeGiB: sizeGiBIn(size) };
  });
}

export function unusedVolumes(config: VmConfig): { key: string; volume: string }[] {
  const keys = Object.keys(config).filter((name) => /^unused\d+$/.test(name));
  return keys.sort().map((key) => ({ key, volume: optionsIn(String(config[key]), "file").file ?? "" }));
}

/** Returns the disks in the inputs or outputs of a VM, without their volumes. */
export function describedDisks(vm: VmValues | undefined): RecordedDisk[] {
  return disksOf(vm).map((disk) => ({ interface: disk.interface, storage: disk.datastoreId, sizeGiB: disk.size }));
}

/** @param own as in the VM's record. An entry without a volume matches by its interface, storage and size */
export function isOwnDisk(disk: AttachedDisk, own: readonly RecordedDisk[]): boolean {
  return own.some((each) => {
    // Users enlarge the system disk by hand, but do not exchange it.
    const sizeGiB = each.interface === systemDisk ? Math.max(each.sizeGiB, disk.sizeGiB) : each.sizeGiB;
    return each.volume
      ? each.volume === disk.volume && sizeGiB === disk.sizeGiB
      : describes({ ...each, sizeGiB }, disk);
  });
}

/** Returns our disks that someone has detached, or has attached to another interface. They still hold the node's data. */
export function misplacedDisks(config: VmConfig, own: readonly RecordedDisk[]): MisplacedDisk[] {
  const attached = attachedDisks(config).filter((disk) => isOwnDisk(disk, own));
  const places = [...unusedVolumes(config), ...attached.map(({ interface: key, volume }) => ({ key, volume }))];
  return own.flatMap((disk) => {
    const place = places.find(({ volume }) => volume === disk.volume);
    return place && place.key !== disk.interface ? { ...disk, ...place } : [];
  });
}

export interface DiskEvidence {
  /** The VM's record before this run. */
  before?: VmRecord;
  /** As planned by the stack file or the program. */
  wanted: readonly RecordedDisk[];
  /** As in the state. */
  stored: readonly RecordedDisk[];
  /** Whether the user manages its disks in Proxmox VE. */
  isImported: boolean;
}

/** Returns the disks for the next record of a VM: the recorded ones, and those that the stack file describes. */
export function provenDisks(config: VmConfig, evidence: DiskEvidence): Pick<VmRecord, "disks" | "spareVolumes"> {
  const { before, wanted, stored, isImported } = evidence;
  const attached = attachedDisks(config);
  const unused = unusedVolumes(config).map(({ volume }) => volume);
  const recorded = before?.disks ?? [];
  const misplaced = misplacedDisks(config, recorded);
  const isProven = (disk: AttachedDisk): boolean => {
    if (isOwnDisk(disk, recorded)) return true;
    // A new disk with the size and the storage of a detached one only takes its place once that one is removed.
    if (disk.interface !== systemDisk && misplaced.some((each) => describes(each, disk))) return false;
    if (isImported || disk.interface === systemDisk) {
      const known = before?.disks ?? (isImported ? stored : []);
      if (known.some((each) => isEnlargedOrMoved(each, disk))) return true;
    }
    // A migration and a restore number the volumes again.
    return [...recorded, ...(isImported ? [] : wanted)].some((each) => describes(each, disk));
  };
  const own = attached.flatMap(({ storage, ...disk }) =>
    storage && isProven({ ...disk, storage }) ? { ...disk, storage } : [],
  );
  const isOwnAt = (name: string): boolean => own.some((disk) => disk.interface === name);
  // This run changes a disk of a VM without a record. Only the state knows its present size, and a refresh can have set that.
  const isStored = (disk: AttachedDisk): boolean => stored.some((each) => each.interface === disk.interface);
  if (!before?.disks && attached.some((disk) => isStored(disk) && !isOwnAt(disk.interface))) return {};

  const away = misplaced.filter((disk) => !own.some((each) => each.interface === disk.interface)).map(withoutKey);
  const present = own.filter((disk) => !away.some(({ volume }) => volume === disk.volume));
  const coming = wanted.filter((disk) => ![...present, ...away].some((each) => describes(disk, each)));
  const known = [...(before?.spareVolumes ?? []), ...recorded.flatMap(({ volume }) => volume ?? [])];
  const spare = unused.filter(
    (each) => (!before?.disks || known.includes(each)) && !away.some((d) => d.volume === each),
  );
  return {
    disks: [...present, ...away, ...(isImported ? [] : coming)],
    spareVolumes: spare.length > 0 ? spare : undefined,
  };
}

function describes(one: Omit<AttachedDisk, "volume">, other: Omit<AttachedDisk, "volume">): boolean {
  return one.interface === other.interface && one.storage === other.storage && one.sizeGiB === other.sizeGiB;
}

/** Users do both with the system disk and with the disks of an imported VM, without a change in the stack file. */
function isEnlargedOrMoved(known: RecordedDisk, disk: AttachedDisk): boolean {
  return known.interface === disk.interface && (known.volume === disk.volume || known.sizeGiB === disk.sizeGiB);
}

function withoutKey({ key: _, ...disk }: MisplacedDisk): RecordedDisk {
  return disk;
}
