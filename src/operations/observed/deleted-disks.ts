/**
 * Finds the volumes that a VM's deletion would take with it although they are not its attached disks. Proxmox VE deletes
 * each volume with the VM's ID that its configuration refers to, and on request all others with that ID. Pure functions.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/QemuServer.pm (`destroy_vm`).
 */

import { needsRealCluster } from "../../config/command-name.ts";
import type { Deployed } from "../../model/facts.ts";
import { type Finding, finding } from "../../model/findings.ts";
import { describeDisk, storageOf, unusedVolumes, volumesIn } from "../../proxmox/vms/attached-disks.ts";
import { at, firmwareBytes, isLeftByMove, provenDisks } from "../../proxmox/vms/disk-ownership.ts";
import type { ConfiguredGuest } from "../../proxmox/vms/guest-configs.ts";
import { isPodVolume } from "../../proxmox/vms/vm-changes.ts";
import type { VmAddress, VmConfig } from "../../proxmox/vms/vm-control.ts";
import { describeGuest } from "../../proxmox/vms/vm-ownership.ts";
import { uuidIn } from "../../proxmox/vms/vm-uuid.ts";
import { type DiskEncryption, reassignedDiskNote } from "../../talos/config/disk-key.ts";
import { foreignDisks } from "./vm-devices.ts";
import { ownDisksOf, storedDisks } from "./vm-records.ts";

export interface DeletedVm extends VmAddress {
  name: string;
  /** Empty if the VM is lost. */
  config: VmConfig;
  /** Whether its deletion includes the volumes that it does not refer to. */
  deletesUnreferenced: boolean;
  /** The disk encryption of its cluster. @default none */
  diskEncryption?: DiskEncryption;
}

/**
 * Why a VM is deleted. The check of a node's `removal` refuses it if one of the node's own disks is detached but still
 * exists. The check of any other `deletion` only warns about such a disk.
 */
export type Cause = "removal" | "deletion";

/** Bytes by the ID of the volume. */
export type VolumeSizes = ReadonlyMap<string, number>;

const reassign = "give it to another VM (Disk Action > Reassign Owner)";

function keyNote({ diskEncryption, config }: DeletedVm): string {
  return reassignedDiskNote(diskEncryption, uuidIn(config.smbios1));
}

/** Reports the hand-attached and the unused disks that would be deleted with a VM, as refusals or warnings. */
export function disksDeletedWith(vm: DeletedVm, sizes: VolumeSizes, deployed: Deployed, cause: Cause): Finding[] {
  const { name, vmId, config } = vm;
  const known = ownDisksOf(deployed, name);
  // Outside of Pulumi's program, the stored list of the VM's own disks dates from the last `up`, so check it against
  // the disks of the VM resource in the state.
  const stored = storedDisks(deployed, name);
  const wanted = known.filter((disk) => at(stored, disk));
  const evidence = { before: deployed.vmRecords?.vms[name], wanted, stored, isImported: false };
  const record = provenDisks(config, evidence);
  const own = record.disks ?? known;
  const isDeleted = ({ volume }: { volume: string }): boolean => belongsTo(vmId, volume);
  const subject = `the ${cause} of ${name}`;
  const attached = foreignDisks(config, own)
    .filter(isDeleted)
    .map((disk): Finding => {
      const former = at(own, disk);
      const origin = former
        ? `which was attached by hand in the place of the node's disk of ${former.sizeGiB} GiB`
        : "which was attached by hand";
      const message = `${subject} would delete ${describeDisk(disk)}, ${origin}; to keep it, ${reassign}; otherwise, detach and remove it in Proxmox VE${keyNote(vm)}`;
      return finding.refusal(message);
    });
  const unused = unusedVolumes(config)
    .filter(isDeleted)
    .map(({ key, volume }): Finding => {
      const bytes = sizes.get(volume);
      const sizeGiB = bytes && Math.floor(bytes / 1024 ** 3);
      const former = own.find((disk) => disk.volume === volume && disk.sizeGiB === sizeGiB);
      const disk = `the detached disk ${key} (${volume}${sizeGiB ? `, ${sizeGiB} GiB` : ""})`;
      if ((bytes && isLeftByMove(volume, bytes, record)) || (former && cause === "deletion"))
        return finding.warning(`${subject} also deletes ${disk}; to keep it, first ${reassign}${keyNote(vm)}`, {
          effects: ["data-loss"],
        });
      const origin = former
        ? `which was its disk ${former.interface} and can still have its data`
        : "which can have been added by hand";
      return finding.refusal(
        `${subject} would delete ${disk}, ${origin}; remove it in Proxmox VE, or ${reassign}${keyNote(vm)}`,
      );
    });
  return [...attached, ...unused];
}

/** Returns a problem for each volume with the VM's ID that it does not refer to. @param known volumes that need no report */
export function unreferencedProblems(vm: DeletedVm, sizes: VolumeSizes, known: readonly string[]): string[] {
  const { name, vmId, host, config } = vm;
  const referenced = [...volumesIn(config).map(({ volume }) => volume), ...known];
  // Skip the volumes of snapshots and backups, which the VM's configuration lists in separate sections.
  const isDisk = (volume: string, bytes: number): boolean =>
    !/-\d+-(state|fleece)-/.test(volume) && bytes > firmwareBytes;
  return [...sizes]
    .filter(([volume, bytes]) => deletes(vm, volume) && isDisk(volume, bytes) && !referenced.includes(volume))
    .map(
      ([volume]) =>
        `the deletion of ${name} would delete ${volume}, which has its ID but is not among its disks; to keep it, run \`${needsRealCluster(`qm disk rescan --vmid ${vmId}`)}\` on ${host} and ${reassign}; otherwise, run \`${needsRealCluster(`pvesm free ${volume}`)}\` there${keyNote(vm)}`,
    );
}

/** Returns whether the deletion of a VM deletes a volume that its host can reach. */
export function deletes({ vmId, config, deletesUnreferenced }: DeletedVm, volume: string): boolean {
  if (!belongsTo(vmId, volume) || isPodVolume(volume)) return false;
  return deletesUnreferenced || volumesIn(config).some((each) => each.volume === volume);
}

/** Returns the volumes of another guest that the deletion of a VM deletes. */
export function lentVolumes(vm: DeletedVm, guest: ConfiguredGuest): { volume: string; problem: string }[] {
  return volumesIn(guest.config ?? {})
    .filter(({ volume }) => deletes(vm, volume))
    .map(({ key, volume }) => ({
      volume,
      problem: `the deletion of ${vm.name} would delete ${volume}, which ${describeGuest(guest)} has as ${key}; in Proxmox VE, move that disk to another storage with "Delete source", which gives it the ID ${guest.vmId}`,
    }));
}

/**
 * A file belongs to the ID of its directory, whatever its name is. The volume of a linked clone names its base first.
 * Source: github.com/proxmox/pve-storage: src/PVE/Storage/Plugin.pm (`parse_volname`).
 */
function belongsTo(vmId: number, volume: string): boolean {
  const [, owner] = /[:/](\d+)\/[^/]+$/.exec(volume) ?? /[:/](?:vm|base)-(\d+)-[^/]*$/.exec(volume) ?? [];
  return storageOf(volume) !== undefined && Number(owner) === vmId;
}
