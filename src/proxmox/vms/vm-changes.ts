/** Determines whether an update of a VM changes its disks, its network or other hardware, as the provider does. */

import { isDeepStrictEqual } from "node:util";
import { cli, cliWithoutStack, needsRealCluster, qm, settingsPlace } from "../../config/command-name.ts";
import { movedVolumes, storagesOf } from "./vm-volumes.ts";

/** A disk or network device in the inputs or outputs of a VM, as passed to resource hooks. */
type Device = Record<string, unknown>;

/** Properties that the provider sets or the program ignores. */
const ignoredProperties = ["__defaults", "fileFormat", "pathInDatastore", "speed"];

/**
 * Returns whether the provider will find different disks or network devices, or whether that is unknown. Disks can have
 * another order. A change of network devices interrupts the network of the running VM.
 */
export function devicesDiffer(state: unknown, desired: unknown): boolean {
  const before = devicesOf(state);
  const after = devicesOf(desired);
  if (!before || !after || before.length !== after.length) return true;
  return after.some((device, index) => {
    const { interface: disk } = device;
    const same = disk === undefined ? before[index] : before.find((other) => other.interface === disk);
    if (!same) return true;
    // The inputs lack options that are disabled, so these three are always compared.
    const names = [...Object.keys(device), "iothread", "queues", "serial"].filter(
      (name) => !ignoredProperties.includes(name),
    );
    // The provider treats missing values, zero, false and empty text as equal.
    return names.some((name) => same[name] !== device[name] && (same[name] || device[name]));
  });
}

export function disksGrow(state: unknown, desired: unknown): boolean {
  const before = devicesOf(state) ?? [];
  const isLarger = ({ interface: name, size }: Device) =>
    before.some((disk) => disk.interface === name && Number(disk.size) < Number(size));
  return devicesOf(desired)?.some(isLarger) === true;
}

/** A network interface of a host, as the API returns it. */
export interface HostInterface {
  iface: string;
  type: string;
  mtu?: string | number;
  bridge_ports?: string;
}

/**
 * Returns why a running VM would lose a network device, because its bridge has a smaller MTU. Proxmox VE removes the
 * device before it rejects the new MTU, and does not add it again if the change is reverted.
 * Source: github.com/proxmox/qemu-server, src/PVE/QemuServer.pm (`vmconfig_update_net`, `print_netdevice_full`).
 */
export function mtuProblem(state: unknown, desired: unknown, interfaces: readonly HostInterface[]): string | undefined {
  const before = devicesOf(state) ?? [];
  const changed = (devicesOf(desired) ?? []).filter(({ mtu }, index) => mtu !== before[index]?.mtu);
  const device = changed.find(({ bridge, mtu }) => Number(mtu) > mtuOf(bridge, interfaces));
  if (!device) return undefined;
  const mtu = mtuOf(device.bridge, interfaces);
  return (
    `the bridge ${device.bridge} has an MTU of ${mtu}, and Proxmox VE would remove the NIC instead of changing it; ` +
    `configure the bridge on all hosts first, or set \`mtu\` to ${mtu}`
  );
}

/**
 * Returns the MTU of an interface; infinite if it is unknown. Bridges get the smallest one of their ports by default.
 */
export function mtuOf(name: unknown, interfaces: readonly HostInterface[]): number {
  const { mtu, type, bridge_ports: ports = "" } = interfaces.find(({ iface }) => iface === name) ?? {};
  if (mtu) return Number(mtu);
  if (type === "bridge") return Math.min(...ports.split(" ").map((port) => mtuOf(port, interfaces)));
  return type === "eth" || type === "bond" ? 1500 : Number.POSITIVE_INFINITY;
}

/** Settings of a VM whose system disk is replaced before it starts again. */
export const emptied = { bootOrders: ["ide0"], started: false, timeoutShutdownVm: 60 };

/**
 * Returns whether the VM in the state has the settings {@link emptied}. The shutdown timeout serves as the marker,
 * because only this program can set it, and a refresh keeps it. So a VM that an administrator has stopped, or that
 * boots from another device, keeps its system disk.
 */
export function isEmptied({ started, timeoutShutdownVm }: Record<string, unknown>): boolean {
  return started === false && timeoutShutdownVm === emptied.timeoutShutdownVm;
}

/** Properties that can change while a VM runs. */
const changedInPlace = [
  "cdrom",
  "deleteUnreferencedDisksOnDestroy",
  "description",
  "disks",
  "migrate",
  "name",
  "networkDevices",
  "nodeName",
  "onBoot",
  "poolId",
  "protection",
  "rebootAfterUpdate",
  // The provider does not restart the VM for `smbios`, but leaves the change pending.
  "smbios",
  "started",
  "startup",
  "stopOnDestroy",
  "tags",
];

/**
 * Returns whether an update changes hardware that requires a restart. Unknown properties count as hardware.
 * Source: github.com/bpg/terraform-provider-proxmox, proxmoxtf/resource/vm/vm.go (`vmUpdate`, `rebootRequired`).
 */
export function hardwareDiffers(before: unknown, after: unknown): boolean {
  const [old, next] = [before, after].map((inputs) => (inputs ?? {}) as Record<string, unknown>) as [Device, Device];
  const names = new Set([...Object.keys(old), ...Object.keys(next)]);
  for (const name of ["__defaults", ...changedInPlace]) names.delete(name);
  const differs = (name: string) => !isDeepStrictEqual(withoutDefaults(old[name]), withoutDefaults(next[name]));
  return [...names].some((name) => !name.startsWith("timeout") && differs(name));
}

/**
 * Returns whether the state of a VM has other cores, memory or devices than its inputs. After a failed update, the
 * state contains the planned values. The next update only reads the actual ones, and the one after that changes the VM,
 * although its inputs are the same.
 * Source: github.com/hashicorp/terraform-plugin-sdk, helper/schema/resource.go (`Apply`); github.com/pulumi/pulumi,
 * v3.259.0: pkg/engine/update.go (`StatusPartialFailure`).
 */
export function hardwareIsOutdated(state: Device | undefined, desired: Device | undefined): boolean {
  return !isDeepStrictEqual(hardwareOf(state), hardwareOf(desired));
}

/**
 * Returns whether an update has only discovered that an earlier, failed update did not change the hardware or the
 * disks. The VM then needs another update.
 */
export function wasOnlyRead(before: Device | undefined, after: Device | undefined, desired?: Device): boolean {
  const needsDisks = (vm?: Device) => disksGrow(vm?.disks, desired?.disks);
  const needsHardware = (vm?: Device) => hardwareIsOutdated(vm, desired);
  // A disk that was moved by hand stays where it is, so only the other volumes count.
  const needsMove = (vm?: Device) =>
    desired?.rebootAfterUpdate === true && movedVolumes({ ...vm, disks: [] }, desired).length > 0;
  return [needsDisks, needsHardware, needsMove].some((needsChange) => !needsChange(before) && needsChange(after));
}

function hardwareOf({ cpu, memory, hostpcis, usbs }: Device = {}) {
  const mappings = [hostpcis, usbs].map((list) => devicesOf(list)?.map(({ mapping }) => mapping) ?? []);
  return [(cpu as Device | undefined)?.cores, (memory as Device | undefined)?.dedicated, ...mappings];
}

/**
 * Removes what the provider doesn't count as a change: Pulumi's `__defaults` lists, zero, false and empty values, and
 * `fileFormat`, which keeps its value when it leaves the inputs.
 */
function withoutDefaults(value: unknown): unknown {
  const skipped = ["__defaults", "fileFormat"];
  return JSON.parse(JSON.stringify([value], (key, inner) => (skipped.includes(key) ? undefined : inner || undefined)));
}

/**
 * Returns why a volume of a VM cannot move to another storage: the provider must stop the VM for that.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go ("move the Cloud-Init drive").
 */
export function driveMoveProblem(
  node: string,
  old: Device | undefined,
  next: Device | undefined,
  stack: string,
): string | undefined {
  const [volume] = movedVolumes(old, next);
  if (!volume || old?.started === false || next?.rebootAfterUpdate === true) return undefined;
  return (
    `its ${volume} only moves to ${storagesOf(next).get(volume)} while the VM is off, and the VM has no guest agent; for one node at a time, ` +
    `drain and stop it with \`${needsRealCluster(`${cli("talosctl")} -n <address of ${node}> shutdown`)}\`, then run \`${cliWithoutStack("pulumi")} refresh -s ${stack}\` and ` +
    `\`${cliWithoutStack("pulumi")} up -s ${stack} --target '**VmLegacy::${node}'\``
  );
}

/** Returns why an update cannot add or remove a TPM; undefined if it does neither. */
export function tpmProblem(state: unknown, desired: unknown): string | undefined {
  if (Boolean(state) === Boolean(desired)) return undefined;
  const change = desired ? "add a TPM to" : "remove the TPM of";
  return `cannot ${change} a running VM; revert \`machine.diskEncryption\`, because \`tpm\` is only for new clusters`;
}

/**
 * Returns why a VM cannot move to another host; undefined if it can or stays. The provider removes devices before the
 * migration, and makes all other changes after it.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmUpdate`);
 * github.com/proxmox/qemu-server, PVE/QemuMigrate.pm ("local cdrom image") and PVE/API2/Qemu.pm ("can't migrate running
 * VM which uses following mapped devices").
 * @param site name of the stack, for messages, and its storages
 */
export function migrationProblem(
  old: Device | undefined,
  next: Device | undefined,
  { storages, stack }: { stack: string; storages: Record<string, { shared: boolean }> },
): string | undefined {
  if (old?.nodeName === next?.nodeName) return undefined;
  const keep = `keep it on ${old?.nodeName} with \`overrides\``;
  // A device without a mapping was added by hand, and the state can lack it. Orrery reads those from Proxmox VE.
  const isKept = (list: "hostpcis" | "usbs") =>
    devicesOf(old?.[list])?.some(
      ({ mapping }, index) => mapping && devicesOf(next?.[list])?.[index]?.mapping === mapping,
    );
  if (old?.started !== false && (isKept("hostpcis") || isKept("usbs"))) {
    return `Proxmox VE cannot migrate it while it uses devices of its host: ${keep}, or remove its devices from ${settingsPlace()}`;
  }
  const [storage = ""] = ((old?.cdrom as { fileId?: string } | undefined)?.fileId ?? "").split(":");
  if (storages[storage]?.shared !== false) return undefined;
  if (isEmptied(old ?? {}))
    return `Proxmox VE cannot migrate it until it has installed Talos again: ${keep} for one \`up\``;
  return (
    "Proxmox VE cannot migrate it, because its CD drive contains an image on a local storage: " +
    `${keep}, or run \`${qm()} set ${old?.vmId} --ide0 none,media=cdrom\` there ` +
    `and \`${cliWithoutStack("pulumi")} refresh -s ${stack}\`, then \`up\``
  );
}

/** Returns whether a volume has a name that the Proxmox CSI plugin gives: `vm-9999-pvc-<UID of the claim>`. */
export function isPodVolume(volume: unknown): boolean {
  return /\bvm-\d+-pvc-/.test(String(volume));
}

/**
 * Returns whether the provider has read an empty entry: for a disk that no longer exists, or for a missing number between
 * two network devices.
 * @param key that every real device has
 */
export function hasEmptyEntry(devices: unknown, key: string): boolean {
  return Array.isArray(devices) && devices.some((device) => !device?.[key]);
}

function devicesOf(value: unknown): Device[] | undefined {
  const complete = Array.isArray(value) && value.every((device) => typeof device === "object" && device !== null);
  return complete ? (value as Device[]) : undefined;
}
