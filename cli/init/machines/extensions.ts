/** Proposes system extensions for the hardware of a machine. Source: github.com/siderolabs/extensions, README.md. */
import { needsOf } from "../../../machines/nodes/extension-services.ts";
import type { EmptyMachine } from "../../../operations/import/empty-machine.ts";
import { firstRelease } from "../templates.ts";

const display = "0x03";
const network = "0x02";

const microcode = [
  ["siderolabs/intel-ucode", /intel/i],
  ["siderolabs/amd-ucode", /advanced micro devices|\bamd\b|authenticamd/i],
] as const;

/** By the PCI class and vendor of the devices that need them. */
const drivers = [
  ["siderolabs/i915", display, "0x8086"],
  ["siderolabs/amdgpu", display, "0x1002"],
  ["siderolabs/realtek-firmware", network, "0x10ec"],
] as const;

/** Includes those of the booted image, without which the machine may not find its NIC or its disks. */
export function extensionsFor({ processors, pciDevices, image }: EmptyMachine): string[] {
  const found = [
    ...microcode.filter(([, maker]) => processors.some((name) => maker.test(name))),
    ...drivers.filter(([, kind, vendor]) => hasDevice({ pciDevices }, kind, vendor)),
  ];
  return [...new Set([...found.map(([name]) => name), ...image.extensions.filter(worksAlone)])].sort();
}

/** Returns false if Talos would wait for a configuration, a kernel module or a device, which `init` doesn't provide. */
export function worksAlone(extension: string): boolean {
  return Object.keys(needsOf(extension, { bgpSpeaker: "none", talos: firstRelease.talos })).length === 0;
}

/** NVIDIA has several drivers, and each also needs kernel modules and an add-on, so none is proposed. */
export function hasNvidiaGpu(machine: EmptyMachine): boolean {
  return hasDevice(machine, display, "0x10de");
}

/** Returns a machine's share of an answer. An extension that was proposed for no machine is meant for all. */
export function chosenExtensions(machine: EmptyMachine, all: EmptyMachine[], chosen: string[]): string[] {
  const [own, proposed] = [extensionsFor(machine), all.flatMap(extensionsFor)];
  return chosen.filter((name) => own.includes(name) || !proposed.includes(name));
}

function hasDevice({ pciDevices }: Pick<EmptyMachine, "pciDevices">, kind: string, vendor: string): boolean {
  return pciDevices.some(({ class_id, vendor_id }) => class_id === kind && vendor_id === vendor);
}
