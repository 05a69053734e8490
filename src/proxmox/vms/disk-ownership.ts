/**
 * Decides which disks of a VM are ours. A disk on an interface that Orrery created stays ours when its name, size or
 * storage changes, unless it was exchanged. Proxmox VE gives a freed name to the next volume, and a migration or a
 * restore numbers all volumes again, so a name proves nothing about a disk on another interface. The result goes into
 * the VM's record (`VmRecord`), which Orrery keeps in the state. Pure functions.
 */
import type { DiskPlace, RecordedDisk, VmRecord } from "../../model/vm-record.ts";
import { type AttachedDisk, attachedDisks, unusedVolumes } from "./attached-disks.ts";
import type { VmConfig } from "./vm-control.ts";
import { disksOf, type VmValues } from "./vm-volumes.ts";

type DiskRecord = Pick<VmRecord, "disks" | "spareVolumes" | "formerSizesGiB">;

/** Interface of the system disk, which users enlarge by hand but do not exchange. */
const systemDisk = "scsi0";

/** Returns the disks in the inputs or outputs of a VM, without their volumes. */
export function describedDisks(vm: VmValues | undefined): RecordedDisk[] {
  return disksOf(vm).map((disk) => ({ interface: disk.interface, storage: disk.datastoreId, sizeGiB: disk.size }));
}

/**
 * Returns whether a disk is the one that the record has on its interface. It is if it has the options that the provider
 * writes. Without them, its volume name (or its storage, if no name is recorded) and its size must match.
 */
export function isOwnDisk(disk: AttachedDisk, own: readonly RecordedDisk[]): boolean {
  const known = at(own, disk);
  if (!known || !disk.storage) return false;
  if (disk.isOfProvider) return true;
  const isSame = known.volume ? known.volume === disk.volume : known.storage === disk.storage;
  return isSame && (disk.interface === systemDisk ? disk.sizeGiB >= known.sizeGiB : disk.sizeGiB === known.sizeGiB);
}

/**
 * Returns the configuration key, such as `unused0`, that now has the volume name of a recorded disk. Only unused disks
 * and disks that are not ours count.
 */
export function namesakeOf(config: VmConfig, known: RecordedDisk, own: readonly RecordedDisk[]): string | undefined {
  const isLike = (disk: AttachedDisk): boolean => disk.volume === known.volume && disk.sizeGiB === known.sizeGiB;
  return (
    unusedVolumes(config).find(({ volume }) => volume === known.volume)?.key ??
    attachedDisks(config).find((disk) => isLike(disk) && !isOwnDisk(disk, own))?.interface
  );
}

export interface DiskEvidence {
  /** The VM's record before this run. */
  before?: DiskRecord;
  /** As planned by the stack file, and then by the program. */
  wanted: readonly RecordedDisk[];
  /** As in the state. */
  stored: readonly RecordedDisk[];
  /** Whether the user manages its disks in Proxmox VE. */
  isImported: boolean;
}

/**
 * Returns the disks for a VM's next record: the attached disks that are proven to be ours, the recorded disks that
 * might be detached or exchanged, and the planned disks that don't exist yet.
 */
export function provenDisks(config: VmConfig, evidence: DiskEvidence): DiskRecord {
  const { stored, isImported } = evidence;
  const attached = attachedDisks(config);
  const before = withoutMistakes(attached, evidence);
  const wanted = isImported ? [] : evidence.wanted;
  const recorded = before?.disks ?? [];
  const own = attached.flatMap((disk): RecordedDisk | [] => {
    const { interface: name, storage, sizeGiB, volume } = disk;
    if (!storage || !isProven(disk, config, { ...evidence, before, wanted })) return [];
    const former = isImported ? undefined : at(before?.disks ?? stored, disk);
    const planned = former && plannedPlace(former.planned ?? former, { storage, sizeGiB }, at(wanted, disk));
    return { interface: name, volume, storage, sizeGiB, ...(planned && { planned }) };
  });
  // On the first run, record nothing if a disk in the state is unproven, because a refresh can have put it there.
  if (!before?.disks && attached.some((disk) => at(stored, disk) && !at(own, disk))) return {};

  const isGone = (disk: RecordedDisk): boolean =>
    !at(attached, disk) && !at(wanted, disk) && !namesakeOf(config, disk, own);
  const unproven = recorded.filter((disk) => disk.volume && !at(own, disk) && !isGone(disk));
  const coming = wanted.filter(
    (disk) => disk === at(wanted, disk) && !at(attached, disk) && !at(unproven, disk) && !at(own, disk),
  );
  return { disks: [...own, ...unproven, ...coming], ...leftByMoves(config, before, own) };
}

/** Removes a user's disk that was recorded by mistake, because a migration gave it the name of one of our volumes. */
function withoutMistakes(
  attached: readonly AttachedDisk[],
  { before, wanted, stored }: DiskEvidence,
): DiskEvidence["before"] {
  const isMistake = (disk: RecordedDisk): boolean =>
    stored.length > 0 && !at([...stored, ...wanted], disk) && at(attached, disk)?.isOfProvider === false;
  return before && { ...before, disks: before.disks?.filter((disk) => !isMistake(disk)) };
}

function isProven(disk: AttachedDisk, config: VmConfig, { before, wanted, stored, isImported }: DiskEvidence): boolean {
  const recorded = before?.disks ?? (isImported || disk.isOfProvider ? stored : []);
  if (isOwnDisk(disk, recorded)) return true;
  // The disk has lost the provider's options, or has never had them.
  const known = at(recorded, disk);
  const isDescribed = wanted.some((each) => each.interface === disk.interface && isAt(each, disk));
  if (!known) return isDescribed;
  // Users move and enlarge system disks and imported disks without a change in the stack file.
  const isUnplanned = isImported || disk.interface === systemDisk;
  if (isUnplanned && (known.volume === disk.volume || known.sizeGiB === disk.sizeGiB)) return true;
  // A migration or a restore has renamed it, unless the recorded volume is still there.
  return isAt(known, disk) ? !namesakeOf(config, known, recorded) : isDescribed;
}

/**
 * Returns the storage and size that Orrery last gave a disk that was since moved or enlarged by hand; undefined once
 * the stack file has the new values.
 */
function plannedPlace(former: DiskPlace, now: DiskPlace, wanted: DiskPlace | undefined): DiskPlace | undefined {
  const storage = wanted?.storage === now.storage ? now.storage : former.storage;
  const sizeGiB = wanted && wanted.sizeGiB >= now.sizeGiB ? now.sizeGiB : Math.min(former.sizeGiB, now.sizeGiB);
  return isAt({ storage, sizeGiB }, now) ? undefined : { storage, sizeGiB };
}

/**
 * Returns the unused volumes that moves have left, with their possible sizes. A move to another storage keeps its
 * source as an unused disk, unless the administrator ticks "Delete source".
 */
function leftByMoves(config: VmConfig, before: DiskRecord | undefined, own: readonly RecordedDisk[]): DiskRecord {
  const moved = (before?.disks ?? []).filter((disk) => (at(own, disk) ?? disk).storage !== disk.storage);
  const known = [...(before?.spareVolumes ?? []), ...moved.map(({ volume }) => volume)];
  const spareVolumes = unusedVolumes(config).flatMap(({ volume }) =>
    !before?.disks || known.includes(volume) ? volume : [],
  );
  if (spareVolumes.length === 0) return {};
  const sizes = [...(before?.formerSizesGiB ?? []), ...[...moved, ...own].map(({ sizeGiB }) => sizeGiB)];
  const isNew = !before?.formerSizesGiB || moved.length > 0;
  return { spareVolumes, formerSizesGiB: isNew ? [...new Set(sizes)] : before.formerSizesGiB };
}

/** The EFI disk, the TPM state and the cloud-init drive are at most this large. */
export const firmwareBytes = 4 * 1024 ** 2;

/** Returns whether an unused volume is the source of a move. Names are reused, so the size must fit too. */
export function isLeftByMove(volume: string, bytes: number, { spareVolumes, formerSizesGiB }: DiskRecord): boolean {
  if (bytes <= firmwareBytes) return true;
  return spareVolumes?.includes(volume) === true && formerSizesGiB?.includes(Math.floor(bytes / 1024 ** 3)) === true;
}

/** Returns the disk that has the interface of another one. */
export function at<Disk extends { interface: string }>(
  disks: readonly Disk[] | undefined,
  { interface: name }: { interface: string },
): Disk | undefined {
  return disks?.find((disk) => disk.interface === name);
}

function isAt(place: DiskPlace, disk: Pick<AttachedDisk, "storage" | "sizeGiB">): boolean {
  return place.storage === disk.storage && place.sizeGiB === disk.sizeGiB;
}
