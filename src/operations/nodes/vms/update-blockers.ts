/**
 * Checks a VM in Proxmox VE before it is updated. The update would remove disks and devices that someone else has
 * added, and a lock, its protection, a snapshot or a leftover volume can make it fail halfway.
 */

import { cliWithoutStack, needsRealCluster, orrery, settingsPlace } from "../../../config/command-name.ts";
import { describeSetting } from "../../../model/answers.ts";
import { observe } from "../../../model/observation.ts";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { freeingHint, isDriveOf, volumesOn } from "../../../proxmox/leftover-volumes.ts";
import { removedDisks, shiftProblem } from "../../../proxmox/vms/disk-order.ts";
import { revertedSettings } from "../../../proxmox/vms/manual-settings.ts";
import { devicesDiffer, isEmptied, mtuProblem } from "../../../proxmox/vms/vm-changes.ts";
import { type VmAddress, type VmConfig, VmControl } from "../../../proxmox/vms/vm-control.ts";
import { isBootImage } from "../../../proxmox/vms/vm-drive.ts";
import { lockProblem, protectionProblem } from "../../../proxmox/vms/vm-lock.ts";
import { foreignVolumes, localVolumes, snapshotsOf } from "../../../proxmox/vms/vm-snapshots.ts";
import { pendingUuidProblem, sentUuidProblem } from "../../../proxmox/vms/vm-uuid.ts";
import { addressOf, cloudInit, driveFormatOf, movedVolumes, storagesOf } from "../../../proxmox/vms/vm-volumes.ts";
import { foreignCards } from "../../observed/vm-devices.ts";
import {
  emptyEntryProblem,
  foreignDiskProblem,
  missingDiskProblem,
  staleDiskProblem,
  systemDiskProblem,
} from "./disk-blockers.ts";
import { changedKinds, foreignDeviceProblem } from "./removed-devices.ts";
import type { VmUpdate } from "./vm-update.ts";

/** The part of a VM that cannot change, and why. */
export interface Rejection {
  part: string;
  reason: string;
  /** Whether Proxmox VE has not answered. @default false */
  isUnknown?: true;
}

type Api = Pick<ProxmoxApi, "call" | "run">;

export async function findObstacle(api: Api, update: VmUpdate): Promise<Rejection | undefined> {
  const { old, next, config, isImported } = update;
  const vm = addressOf(old);
  const lock = config.isKnown ? config.value.lock : undefined;
  if (lock && lock !== "backup") return { part: "VM", reason: lockProblem(vm, String(lock)) };
  const read = () => {
    if (!config.isKnown) throw new Error(config.reason);
    return config.value;
  };
  const changes = (devices: string) => !isImported && devicesDiffer(old[devices], next[devices]);
  const refresh = `${cliWithoutStack("pulumi")} refresh -s ${update.stack}`;
  const moved = isImported ? [] : movedVolumes(old, next);
  const snapshots = (action: string) => async () => snapshotProblem(vm, await snapshotsOf(api, vm), action);
  // Skip the migration check during a backup, when Proxmox VE reports no preconditions. `up` checks them after it has
  // waited for the backup.
  const migrates = old.nodeName !== next.nodeName && old.started !== false && !lock;
  const removesDisk = !isImported && removedDisks(old, next).length > 0;
  const losesDrive = removesDisk || moved.includes(cloudInit) || (isEmptied(next) && !isEmptied(old));
  const checks: [part: string, applies: boolean, find: () => Promise<string | undefined>][] = [
    ["UUID", config.isKnown, async () => pendingUuidProblem(vm, await new VmControl(api).settings(vm))],
    ["UUID", next.smbios !== undefined, async () => sentUuidProblem(old, next, read())],
    ["hardware", true, () => revertProblem(update, read)],
    ["devices", changedKinds(update).length > 0, async () => foreignDeviceProblem(update, read())],
    ["disks", changes("disks"), async () => missingDiskProblem(update, read())],
    ["disks", changes("disks"), async () => foreignDiskProblem(update, read())],
    ["disks", true, async () => emptyEntryProblem(update)],
    ["disks", changes("disks"), async () => staleDiskProblem(update, read(), refresh)],
    ["disks", changes("disks"), async () => shiftProblem(old, next, refresh)],
    ["disks", removesDisk, snapshots("delete a disk")],
    ["NIC", changes("networkDevices"), async () => cardProblem(update, read())],
    ["NIC", changes("networkDevices"), () => bridgeProblem(api, update)],
    ["system disk", isEmptied(old) || isEmptied(next), async () => systemDiskProblem(update, read())],
    ["system disk", isEmptied(old) || isEmptied(next), snapshots("delete its system disk")],
    ["storage", moved.some((name) => name !== cloudInit), snapshots("move its volumes")],
    ["storage", moved.includes(cloudInit), () => driveProblem(api, update, read())],
    ["disks", losesDrive && config.isKnown, async () => protectionProblem(vm, read())],
    ["host", migrates, () => liveMigrationProblem(api, vm, update)],
  ];
  for (const [part, , find] of checks.filter(([, applies]) => applies)) {
    const found = await observe(find);
    const reason = found.isKnown ? found.value : `cannot check its VM: ${found.reason}; fix the cause, then try again`;
    if (reason) return { part, reason, ...(found.isKnown ? {} : { isUnknown: true }) };
  }
  return undefined;
}

async function revertProblem(
  { stack, old, next, isImported }: VmUpdate,
  read: () => VmConfig,
): Promise<string | undefined> {
  const reverted = await revertedSettings(old, next, isImported, async () => read());
  if (reverted.length === 0) return undefined;
  return `the provider would revert changes in Proxmox VE (${reverted.join(", ")}); run \`${cliWithoutStack("pulumi")} refresh -s ${stack}\` first`;
}

async function bridgeProblem(api: Api, { old, next }: VmUpdate): Promise<string | undefined> {
  return mtuProblem(old.networkDevices, next.networkDevices, await api.call("GET", `/nodes/${next.nodeName}/network`));
}

function cardProblem({ next }: VmUpdate, config: VmConfig): string | undefined {
  const cards = foreignCards(config, next).map(({ name, bridge }) => `${name} (bridge ${bridge})`);
  if (cards.length === 0) return undefined;
  return (
    `the provider would remove or take over ${cards.join(", ")}, which ${settingsPlace()} does not name; add each card to ` +
    "this node's `networkDevices` in `overrides`, which changes its MAC address, or remove it in Proxmox VE"
  );
}

/**
 * Returns why the cloud-init drive cannot move to another storage. This is checked first, because the provider stops
 * the VM and deletes the old drive before it creates the new one.
 */
async function driveProblem(api: Api, { stack, old, next }: VmUpdate, config: VmConfig): Promise<string | undefined> {
  const { vmId, host } = addressOf(next);
  const storage = storagesOf(next).get(cloudInit) ?? "";
  // The inputs lack the drive's format if the program did not know of the move: it sees neither the refresh of its own
  // run, nor a storage that a Pulumi transform sets.
  if (!driveFormatOf(next) && (driveFormatOf(old) ?? "raw") !== "raw") {
    return `its cloud-init drive would keep the format ${driveFormatOf(old)}, which ${storage} can refuse; run \`${orrery(`up ${stack} --refresh`)}\`, or if a transform moves the drive, set \`initialization.fileFormat\` to raw for one \`up\``;
  }
  const isAttached = (volume: string) => Object.values(config).some((value) => String(value).startsWith(volume));
  const left = (await volumesOn(api, host, storage)).filter((volume) => isDriveOf(vmId, volume) && !isAttached(volume));
  return left.length > 0 ? `a leftover volume blocks its cloud-init drive; ${freeingHint(left, host)}` : undefined;
}

/**
 * Returns why a live migration would fail. Ignores what the update changes before the migration: mapped devices, the
 * boot image and Orrery's HA rule.
 * Source: github.com/proxmox/qemu-server, 9.2.26: src/PVE/API2/Qemu.pm (`migrate_vm`, `migrate_vm_precondition`).
 */
async function liveMigrationProblem(api: Api, vm: VmAddress, { old, next }: VmUpdate): Promise<string | undefined> {
  const target = String(next.nodeName);
  const preconditions = await new VmControl(api).preconditions(vm);
  const because = (cause: string, remedy: string): string =>
    `its VM cannot migrate to ${target}, because ${cause}; to leave it there, set ${describeSetting(`overrides.${next.name}.host`, vm.host)}, or ${remedy}`;
  const devices = preconditions.local_resources?.join(", ");
  if (devices) return because(`it uses ${devices} of ${vm.host}`, `remove ${devices} in Proxmox VE`);
  const ofTarget = preconditions.not_allowed_nodes?.[target] ?? {};
  const missing = [...storagesOf(old).values()].find((each) => [ofTarget.unavailable_storages].flat().includes(each));
  if (missing) return because(`that host lacks its storage ${missing}`, "move its disks in a separate `up` first");
  if (ofTarget["guest-identity-unsupported"])
    return because(`${vm.host} runs a newer Proxmox VE`, `update ${target} first`);
  const { names, replicas, jobTargets } = await localVolumes(api, vm, preconditions);
  const ofSnapshots = replicas.includes(target) ? undefined : snapshotProblem(vm, names, "migrate its local volumes");
  if (ofSnapshots) return ofSnapshots;
  if (jobTargets.length > 0 && !jobTargets.includes(target))
    return because(`${vm.host} only replicates it to ${jobTargets.join(", ")}`, `add a replication job for ${target}`);
  const foreign = foreignVolumes(vm.vmId, preconditions).find(({ volid }) => !isBootImage(volid));
  return foreign && because(`it uses ${foreign.volid} on a local storage of ${vm.host}`, "detach that first");
}

function snapshotProblem({ vmId, host }: VmAddress, names: string[], action: string): string | undefined {
  if (names.length === 0) return undefined;
  const commands = names.map((name) => needsRealCluster(`qm delsnapshot ${vmId} ${name}`)).join("; ");
  return `Proxmox VE cannot ${action} while its VM has snapshots; run \`${commands}\` on ${host} first`;
}
