import type { Properties } from "../protocol/properties.ts";
import type { DataCenter } from "./datacenter.ts";
import { mappingsOn } from "./endpoints.ts";
import { bridgesOf, hasBridge } from "./sdn.ts";
import type { VmState } from "./state.ts";
import { hasImage } from "./storage.ts";
import { cloudInitAddresses, macAddresses, runningMemoryMiB } from "./vm-config.ts";
import { mtuProblem } from "./vm-network.ts";

/**
 * Checks all requirements for starting a VM on its host, and returns the PCI devices that it gets.
 * @throws Error with the message of QEMU or Proxmox
 */
export function assertCanStart(dataCenter: DataCenter, vm: VmState): string[] {
  const { vms } = dataCenter.state;
  const others = Object.values(vms).filter(({ vmId, status }) => vmId !== vm.vmId && status === "running");
  const neighbors = others.filter(({ host }) => host === vm.host);
  assertNetwork(dataCenter, vm);
  assertDrives(dataCenter, vm);
  assertMemory(dataCenter, vm, neighbors);
  for (const { mapping } of vm.config.usbs ?? []) if (mapping) assertUsbDevice(dataCenter, vm.host, mapping);
  return choosePciDevices(dataCenter, vm, neighbors);
}

function assertNetwork(dataCenter: DataCenter, vm: VmState): void {
  for (const bridge of bridgesOf(vm.config)) {
    if (!hasBridge(dataCenter, vm.host, bridge)) throw new Error(`bridge '${bridge}' does not exist`);
  }
  const problem = mtuProblem(dataCenter, vm.config);
  if (problem) throw new Error(problem);
}

/** Returns the running VMs that share an address with a VM. Proxmox VE starts it anyway, and both lose packets. */
export function addressConflicts({ state }: DataCenter, vm: VmState): { address: string; other: number }[] {
  const addressesOf = ({ config }: VmState) => [...cloudInitAddresses(config), ...macAddresses(config).filter(Boolean)];
  const own = new Set(addressesOf(vm));
  return Object.values(state.vms).flatMap((other) => {
    const address = other !== vm && other.status === "running" && addressesOf(other).find((each) => own.has(each));
    return address ? { address, other: other.vmId } : [];
  });
}

function assertDrives(dataCenter: DataCenter, vm: VmState): void {
  const { cdrom, initialization, machine } = vm.config;
  if (cdrom && !hasImage(dataCenter, vm.host, cdrom.fileId)) throw new Error(`volume '${cdrom.fileId}' does not exist`);
  if (cdrom && machine?.includes("q35")) {
    const wrong = [cdrom.interface, initialization?.interface].find((name) => name === "ide1" || name === "ide3");
    if (wrong) throw new Error(`${wrong}: machine type q35 has ide0 and ide2 only`);
  }
}

function assertMemory(dataCenter: DataCenter, vm: VmState, neighbors: VmState[]): void {
  const host = dataCenter.host(vm.host);
  const used = neighbors.reduce((sum, other) => sum + runningMemoryMiB(other), 0);
  const wanted = vm.config.memory?.dedicated ?? 512;
  if (used + wanted > host.memoryMiB) {
    throw new Error(
      `start failed: cannot set up guest memory: Cannot allocate memory (${wanted} MiB wanted, ${host.memoryMiB - used} MiB free on ${vm.host})`,
    );
  }
  const cores = (vm.config.cpu?.cores ?? 1) * (vm.config.cpu?.sockets ?? 1);
  if (cores > host.threads) throw new Error(`MAX ${host.threads} vcpus allowed per VM on this node`);
}

/**
 * Takes the first free device of each mapping. For a mapping with one device, the error includes the VM that uses it.
 * Source: github.com/proxmox/qemu-server, src/PVE/QemuServer/PCI.pm (`choose_hostpci_devices`, `reserve_pci_usage`).
 */
function choosePciDevices(dataCenter: DataCenter, vm: VmState, neighbors: VmState[]): string[] {
  const isSame = (a: string, b: string) => a === b || a.startsWith(`${b}.`) || b.startsWith(`${a}.`);
  const heldBy = ({ pciDevices, host, config: { hostpcis = [] } }: VmState): string[] =>
    pciDevices ?? hostpcis.map(({ mapping }: Properties) => mappedDevices(dataCenter, host, mapping)[0]);
  const userOf = (address: string) => neighbors.find((each) => heldBy(each).some((held) => isSame(held, address)));
  const chosen: string[] = [];
  const isChosen = (address: string) => chosen.some((each) => isSame(each, address));
  for (const { device, mapping } of vm.config.hostpcis ?? []) {
    const addresses = mappedDevices(dataCenter, vm.host, mapping);
    const free = addresses.find((address) => !isChosen(address) && !userOf(address));
    const [only = ""] = addresses;
    if (free) chosen.push(free);
    else if (addresses.length > 1) throw new Error(`could not find a free device for '${device}'`);
    else if (isChosen(only)) throw new Error(`device '${only}' assigned more than once`);
    else throw new Error(`PCI device '${only}' already in use by VMID '${userOf(only)?.vmId}'`);
  }
  return chosen;
}

/**
 * Source: github.com/proxmox/qemu-server, src/PVE/QemuServer/USB.pm (`parse_usb_device`); proxmox/pve-guest-common,
 * src/PVE/Mapping/USB.pm (`assert_valid`).
 */
function assertUsbDevice(dataCenter: DataCenter, host: string, name: string): void {
  const all: Properties[] = mappingsOn(dataCenter.state, host).usbMappings?.[name]?.maps ?? [];
  const maps = all.filter(({ node }) => node === host);
  const [map] = maps;
  if (!map) throw new Error(`USB device mapping not found for '${name}'`);
  if (maps.length > 1) throw new Error("More than one USB mapping per host not supported");
  const devices = dataCenter.state.hosts[host]?.devices ?? {};
  const ids = map.path ? [devices[map.path]?.id] : Object.values(devices).map(({ id }) => id);
  if (ids.includes(map.id)) return;
  const reason =
    map.path && ids[0]
      ? `'id' does not match for '${name}' (${ids[0]} != ${map.id})`
      : `usb device '${map.path ?? map.id}' not found`;
  throw new Error(`USB Mapping invalid (hardware probably changed): ${reason}`);
}

/** Returns the addresses of a host's devices in a mapping. Proxmox VE checks all of them at each start. */
function mappedDevices(dataCenter: DataCenter, host: string, name: string): string[] {
  const mapping = mappingsOn(dataCenter.state, host).pciMappings[name];
  if (!mapping) throw new Error(`pci '${name}' not found`);
  const maps: Properties[] = (mapping.maps ?? []).filter(({ node }: Properties) => node === host);
  if (maps.length === 0) throw new Error(`PCI device mapping not found for '${name}' on node '${host}'`);
  return maps.map(({ path, id }) => {
    const device = dataCenter.state.hosts[host]?.devices[path];
    if (device?.id === id) return path;
    const reason = device
      ? `missing expected property 'id': '${id}' ne '${device.id}'`
      : `pci device '${path}' not found`;
    throw new Error(`PCI device mapping invalid (hardware probably changed): ${reason}`);
  });
}
