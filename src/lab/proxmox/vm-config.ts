import type { Properties } from "../protocol/properties.ts";
import type { MachineHardware } from "../talos/interface.ts";
import { pluggedDisks } from "./csi-volumes.ts";
import type { DataCenter } from "./datacenter.ts";
import { mappingsOn } from "./endpoints.ts";
import type { VmState, VolumeState } from "./state.ts";
import { findFile } from "./storage.ts";
import { guestUuid } from "./vm-identity.ts";

export function runningMemoryMiB({ running, config }: VmState): number {
  return (running ?? config).memory?.dedicated ?? 512;
}

/** Returns the VM's cloud-init addresses without prefix length. */
export function cloudInitAddresses({ initialization }: Properties): string[] {
  const configs: Properties[] = initialization?.ipConfigs ?? [];
  const addresses = configs.flatMap(({ ipv6, ipv4 }): (string | undefined)[] => [ipv6?.address, ipv4?.address]);
  return addresses.flatMap((address) => (address?.includes("/") ? [address.replace(/\/.*/, "")] : []));
}

export function macAddresses({ networkDevices = [] }: Properties): string[] {
  return networkDevices.map(({ macAddress = "" }: Properties) => macAddress.toLowerCase());
}

export function volumesOf({ disks = [], efiDisk, tpmState, initialization }: Properties): Record<string, VolumeState> {
  const volumes: Record<string, VolumeState> = {};
  for (const { interface: name, datastoreId, size } of disks) volumes[name] = { storage: datastoreId, sizeGiB: size };
  if (efiDisk) volumes.efidisk0 = { storage: efiDisk.datastoreId, sizeGiB: 528 / 1024 ** 2 };
  if (tpmState) volumes.tpmstate0 = { storage: tpmState.datastoreId, sizeGiB: 4 / 1024 };
  if (initialization?.datastoreId) {
    volumes[initialization.interface || "ide2"] = { storage: initialization.datastoreId, sizeGiB: 4 / 1024 };
  }
  return volumes;
}

/** Returns the hardware that the guest detects at the next start. */
export function detectedHardware(dataCenter: DataCenter, vm: VmState): MachineHardware {
  const { cpu, memory, ...config } = vm.config;
  const disks = [...(config.disks ?? []), ...pluggedDisks(dataCenter, vm)].toSorted((a, b) => order(a) - order(b));
  return {
    key: `vm/${vm.vmId}`,
    uuid: guestUuid(vm),
    cores: (cpu?.cores ?? 1) * (cpu?.sockets ?? 1),
    memoryMiB: memory?.dedicated ?? 512,
    // Linux names disks in the order in which they answer. In the lab, the system disk answers last.
    disks: disks.map((disk, index) => ({
      name: diskName(disk, disks.length - 1 - index),
      sizeGiB: disk.size,
      busPath: busPathOf(disk),
      ...(index > 0 ? { isData: true } : {}),
    })),
    addresses: vm.address ? [vm.address] : cloudInitAddresses(config),
    devices: [...(config.agent?.enabled ? ["org.qemu.guest_agent.0"] : []), ...pciIds(dataCenter, vm)],
    bootImage: bootImageOf(dataCenter, vm),
  };
}

function pciIds({ state }: DataCenter, { config, host, pciDevices }: VmState): string[] {
  return (config.hostpcis ?? []).flatMap(({ mapping }: Properties) =>
    (mappingsOn(state, host).pciMappings[mapping]?.maps ?? []).flatMap(({ node, id, path }: Properties) =>
      node === host && (pciDevices?.includes(path) ?? true) ? String(id) : [],
    ),
  );
}

function order(disk: Properties): number {
  return Number(String(disk.interface).replace(/^\D+/, ""));
}

/** Proxmox VE gives `scsiN` the LUN N on one VirtIO controller. */
function busPathOf(disk: Properties): string {
  const device = "/pci0000:00/0000:00:05.0/0000:01:01.0/virtio2";
  return String(disk.interface).startsWith("scsi") ? `${device}/host2/target2:0:0/2:0:0:${order(disk)}` : device;
}

function diskName(disk: Properties, index: number): string {
  const letter = String.fromCharCode("a".charCodeAt(0) + index);
  return `${String(disk.interface).startsWith("virtio") ? "vd" : "sd"}${letter}`;
}

/** Returns the boot image in the drive, identified by its source URL or its name. */
function bootImageOf(dataCenter: DataCenter, vm: VmState): MachineHardware["bootImage"] {
  const fileId = vm.config.cdrom?.fileId;
  const file = fileId && findFile(dataCenter, vm.host, fileId);
  return file ? (talosImage(file.url) ?? talosImage(fileId)) : undefined;
}

/** Returns Talos version, schematic and platform from an Image Factory URL or the name of a published image. */
export function talosImage(text: string | undefined): MachineHardware["bootImage"] {
  const version = String.raw`v\d+\.\d+\.\d+(?:-[a-z]+\.\d+)?`;
  const url = new RegExp(`/image/([0-9a-f]+)/(${version})/(nocloud|metal)-`).exec(text ?? "");
  if (url) return { schematic: url[1] ?? "", talosVersion: url[2] ?? "", platform: url[3] as "nocloud" | "metal" };
  const name = new RegExp(`talos-(${version})-([0-9a-f]+)-(nocloud|metal)-`).exec(text ?? "");
  if (name) return { talosVersion: name[1] ?? "", schematic: name[2] ?? "", platform: name[3] as "nocloud" | "metal" };
  return undefined;
}

/**
 * Returns the settings that only change when a VM starts, by their names in the configuration file.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/QemuServer.pm (`vmconfig_hotplug_pending`).
 */
export function hardwareSettings({ agent, cpu, memory, scsiHardware, hostpcis = [], usbs = [] }: Properties) {
  const devices = (prefix: string, list: Properties[]) =>
    list.map((device, index) => [`${prefix}${index}`, sourceOf(device)]);
  const { cores, sockets, numa, type } = cpu ?? {};
  const sizes = { cores, sockets, numa: numa && 1, cpu: type, memory: memory?.dedicated, scsihw: scsiHardware };
  const all = [["agent", agent?.enabled && "enabled=1"], ...Object.entries(sizes)];
  const set = [...all, ...devices("hostpci", hostpcis), ...devices("usb", usbs)].filter(([, value]) => value);
  return Object.fromEntries(set.map(([key, value]) => [key, String(value)])) as Record<string, string>;
}

function sourceOf({ mapping, id, host }: Properties): string {
  return mapping ? `mapping=${mapping}` : `host=${id ?? host}`;
}

/** Returns the keys of the USB devices that are given without a mapping, which bind a VM to its host. */
export function localDevices({ usbs = [] }: Properties): string[] {
  return usbs.flatMap(({ mapping }: Properties, index: number) => (mapping ? [] : `usb${index}`));
}

/** Returns the devices of the configuration file, except disks and NICs. */
export function deviceSettings(config: Properties): Record<string, string> {
  const { hostpcis = [], usbs = [], serialDevices = [], virtiofs = [], audioDevice, watchdog } = config;
  return Object.fromEntries([
    ...hostpcis.map((each: Properties, index: number) => [each.device ?? `hostpci${index}`, sourceOf(each)]),
    ...usbs.map((each: Properties, index: number) => [`usb${index}`, sourceOf(each)]),
    ...serialDevices.map(({ device }: Properties, index: number) => [`serial${index}`, device]),
    ...virtiofs.map(({ mapping }: Properties, index: number) => [`virtiofs${index}`, `dirid=${mapping}`]),
    ...(audioDevice ? [["audio0", `device=${audioDevice.device}`]] : []),
    ...(watchdog?.enabled ? [["watchdog", `model=${watchdog.model},action=${watchdog.action}`]] : []),
  ]);
}
