/**
 * Decides whether Pulumi's Proxmox provider may change the disks of a VM. The provider gives an empty interface a new
 * disk, takes over whichever disk is on a planned interface, and detaches all other disks. The checks compare the VM
 * with its `record`, the list of its own disks that Orrery stores in the stack's state. Pure functions.
 */

import { needsRealCluster, orrery, settingsPlace } from "../../../config/command-name.ts";
import type { RecordedDisk } from "../../../model/vm-record.ts";
import { type AttachedDisk, attachedDisks, describeDisk, unusedVolumes } from "../../../proxmox/vms/attached-disks.ts";
import { at, isOwnDisk, namesakeOf } from "../../../proxmox/vms/disk-ownership.ts";
import type { VmConfig } from "../../../proxmox/vms/vm-control.ts";
import { uuidIn } from "../../../proxmox/vms/vm-uuid.ts";
import { addressOf, disksOf } from "../../../proxmox/vms/vm-volumes.ts";
import { reassignedDiskNote } from "../../../talos/config/disk-key.ts";
import { diskNumber } from "../../../talos/nodes/node-settings.ts";
import { foreignDisks } from "../../observed/vm-devices.ts";
import type { VmUpdate } from "./vm-update.ts";

/** Returns a problem for each planned disk of the node that was swapped by hand, or is detached but may still exist. */
export function missingDiskProblem(update: VmUpdate, config: VmConfig): string | undefined {
  const { next, record } = update;
  const attached = attachedDisks(config);
  const problems = record.disks.flatMap((known) => {
    const present = at(attached, known);
    if (!known.volume || !at(disksOf(next), known) || (present && isOwnDisk(present, record.disks))) return [];
    return (present ? exchangeProblem(update, config, known, present) : detachmentProblem(update, config, known)) ?? [];
  });
  return problems.join("\n") || undefined;
}

/**
 * Returns the other volumes that can have the data of a disk. The disk may have been moved or renamed before it was
 * detached.
 */
function candidatesFor({ record }: VmUpdate, config: VmConfig, known: RecordedDisk): { key: string; volume: string }[] {
  const namesake = namesakeOf(config, known, record.disks);
  const elsewhere = attachedDisks(config).filter((disk) => disk.interface === namesake);
  return [
    ...unusedVolumes(config).filter(({ volume }) => !record.spareVolumes?.includes(volume)),
    ...elsewhere.map(({ interface: key, volume }) => ({ key, volume })),
  ];
}

function detachmentProblem(update: VmUpdate, config: VmConfig, known: RecordedDisk): string | undefined {
  const candidates = candidatesFor(update, config, known);
  const [first, second] = candidates;
  if (!first) return undefined;
  const { vmId, host } = addressOf(update.old);
  const { interface: name, volume, sizeGiB } = known;
  const finish = `run \`${orrery(`up ${update.stack} --refresh`)}\``;
  if (!second && first.volume === volume && first.key.startsWith("unused")) {
    return `its disk ${name} (${volume}) is now ${first.key}, and the node would lose its data; in Proxmox VE, attach it to VM ${vmId} on ${host} as ${name} again and ${finish}, or remove it from the VM if the data is not needed`;
  }
  return `its disk ${name} (${sizeGiB} GiB) is no longer attached, and its data can be on ${listed(candidates)}; in Proxmox VE, attach the right one to VM ${vmId} on ${host} as ${name} and ${finish}, or for an empty disk, first remove these or give them to another VM${keyNote(update, config)}`;
}

function exchangeProblem(update: VmUpdate, config: VmConfig, known: RecordedDisk, present: AttachedDisk): string {
  const { vmId, host } = addressOf(update.old);
  const { interface: name, storage, sizeGiB } = present;
  const candidates = candidatesFor(update, config, known);
  const isLike = storage === known.storage && sizeGiB === known.sizeGiB;
  const accept = isLike
    ? `remove ${namesakeOf(config, known, update.record.disks) ?? "the others"} or give it to another VM`
    : `give it { sizeGiB: ${sizeGiB}, storage: ${storage} } in ${settingsPlace()}`;
  const finding = `${describeDisk(present)} was attached by hand in the place of the node's disk (${known.volume}, ${known.sizeGiB} GiB)`;
  const other =
    candidates.length > 0
      ? `if ${listed(candidates)} has the data, run \`${needsRealCluster(`qm set ${vmId} --${name} <that volume>`)}\` on ${host}, which keeps the present disk as an unused one`
      : "if it is not the node's, give it to another VM (Disk Action > Reassign Owner), and the node gets an empty disk";
  const note = isLike || candidates.length === 0 ? keyNote(update, config) : "";
  return `${finding}; if it has the node's data, ${accept}; ${other}; then run \`${orrery(`up ${update.stack} --refresh`)}\`${note}`;
}

function keyNote({ diskEncryption }: VmUpdate, config: VmConfig): string {
  return reassignedDiskNote(diskEncryption, uuidIn(config.smbios1));
}

function listed(candidates: readonly { key: string; volume: string }[]): string {
  return candidates.map(({ key, volume }) => `${key} (${volume})`).join(" or ");
}

/** Returns a problem if a disk has changed since the last refresh. The provider only compares with the state. */
export function staleDiskProblem(
  { old, next, record }: VmUpdate,
  config: VmConfig,
  refresh: string,
): string | undefined {
  const attached = attachedDisks(config);
  const stale = disksOf(next).filter((wanted) => {
    const [stored, live, planned] = [at(disksOf(old), wanted), at(attached, wanted), at(record.disks, wanted)?.planned];
    if (!stored) return false;
    // The provider would attach the volume with the stored name, which another disk has now.
    if (!live) return attached.some(({ volume }) => volume === `${stored.datastoreId}:${stored.pathInDatastore}`);
    // If the plan moves a disk back to its last planned storage, it was moved by hand and must stay. This happens with
    // `pulumi up --refresh`, where the program plans with the state from before the refresh.
    const isMovedBack = wanted.datastoreId !== stored.datastoreId && wanted.datastoreId === planned?.storage;
    return isMovedBack || (wanted.size !== stored.size && wanted.size < Math.max(stored.size, live.sizeGiB));
  });
  if (stale.length === 0) return undefined;
  return `the size or the volume of ${stale.map((disk) => disk.interface).join(", ")} has changed in Proxmox VE; run \`${refresh}\` first`;
}

/**
 * Refuses an update while the stored disks end with an empty entry. A refresh stores such an entry for a missing disk,
 * and the provider fails on it after it has changed the VM. The Orrery CLI removes these entries, except those before
 * another disk, which keep that disk at its position.
 */
export function emptyEntryProblem({ stack, old }: VmUpdate): string | undefined {
  if (!Array.isArray(old.disks) || old.disks.length === 0 || old.disks.at(-1)?.interface) return undefined;
  return `a disk was missing at the last refresh, and the provider cannot update the VM from that state; run \`${orrery(`up ${stack} --refresh`)}\`, which repairs the state, and creates an empty disk if the old one no longer exists`;
}

export function systemDiskProblem({ next, record }: VmUpdate, config: VmConfig): string | undefined {
  const disk = foreignDisks(config, record.disks, next).find((each) => each.interface === "scsi0");
  return disk && `${describeDisk(disk)} was attached by hand; move it to another interface first`;
}

/**
 * Returns why the provider would detach or take over disks that were attached by hand. Must be called after
 * {@link missingDiskProblem}, so that it never advises detaching a disk that can have the node's data.
 */
export function foreignDiskProblem(update: VmUpdate, config: VmConfig): string | undefined {
  const { stack, old, next, record } = update;
  const disks = foreignDisks(config, record.disks, next);
  if (disks.length === 0) return undefined;
  const { vmId, host } = addressOf(old);
  const entries = disks.map(({ sizeGiB, storage }) => `{ sizeGiB: ${sizeGiB}, storage: ${storage} }`).join(", ");
  const count = Math.max(0, ...disksOf(old).map((disk) => diskNumber(disk) + 1));
  const isNext = disks.every((disk, index) => disk.storage && disk.interface === `scsi${count + index}`);
  const resizes = disksOf(next)
    .filter((disk) => (at(disksOf(old), disk) ?? disk).size < disk.size && !at(disks, disk))
    .map((disk) => needsRealCluster(`qm disk resize ${vmId} ${disk.interface} ${disk.size}G`));
  // A disk on an interface that both the state and the plan have can be the node's own, if Orrery has not recorded it.
  const named = disks.filter((disk) => at(disksOf(old), disk) && at(disksOf(next), disk));
  const taken = disks.filter((disk) => at(disksOf(next), disk)).map((disk) => disk.interface);
  const later = taken.length > 0 ? `, and then use another interface than ${taken.join(", ")}` : "";
  const ways = [
    isNext && `add ${entries} at position ${count} of this node's \`dataDisksGiB\` in \`overrides\``,
    resizes.length > 0 && `run \`${resizes.join("; ")}\` on ${host} and then \`${orrery(`up ${stack} --refresh`)}\``,
    named.length > 0
      ? `first deploy ${named.map((disk) => `${disk.interface} with { sizeGiB: ${disk.sizeGiB}, storage: ${disk.storage} }`).join(", ")} if it is the node's, or else give it to another VM (Disk Action > Reassign Owner)${keyNote(update, config)}`
      : `detach ${disks.map((disk) => disk.interface).join(", ")} in Proxmox VE until \`up\` has finished${later}`,
  ];
  return `the provider would detach or take over ${disks.map(describeDisk).join(", ")}, which ${settingsPlace()} does not name; ${ways.filter(Boolean).join(", or ")}`;
}
