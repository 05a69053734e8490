/** Proposes system extensions for the hardware of a machine. Source: github.com/siderolabs/extensions, README.md. */

import type { EmptyMachine } from "../../../operations/observed/empty-machine.ts";
import { needsOf } from "../../../talos/nodes/extension-services.ts";
import { firstRelease } from "../templates.ts";

const display = "0x03";
const network = "0x02";

const microcode = [
  ["siderolabs/intel-ucode", /intel/i],
  ["siderolabs/amd-ucode", /advanced micro devices|\bamd\b|authenticamd/i],
] as const;

/** Intel's GPUs from Lunar Lake and Battlemage on, which i915 doesn't drive. Source: Linux, include/drm/intel/pciids.h. */
const xeProducts = /^0x(64|b0|d74|e2|fd8)/;

/** By the PCI class, vendor and product of the devices that need them. */
const drivers: [name: string, kind: string, vendor: string, isProduct?: (id: string) => boolean][] = [
  ["siderolabs/i915", display, "0x8086", (id) => !xeProducts.test(id)],
  ["siderolabs/xe", display, "0x8086", (id) => xeProducts.test(id)],
  ["siderolabs/amdgpu", display, "0x1002"],
  ["siderolabs/realtek-firmware", network, "0x10ec"],
];

/** Includes those of the booted image, without which the machine may not find its NIC or its disks. */
export function extensionsFor({ processors, pciDevices, image }: EmptyMachine): string[] {
  const found = [
    ...microcode.filter(([, maker]) => processors.some((name) => maker.test(name))),
    ...drivers.filter(([, ...device]) => hasDevice({ pciDevices }, ...device)),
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

/**
 * Returns the chosen extensions that a machine gets. An extension that was proposed for no machine is meant for all.
 */
export function chosenExtensions(machine: EmptyMachine, all: EmptyMachine[], chosen: string[]): string[] {
  const [own, proposed] = [extensionsFor(machine), all.flatMap(extensionsFor)];
  return chosen.filter((name) => own.includes(name) || !proposed.includes(name));
}

function hasDevice(
  { pciDevices }: Pick<EmptyMachine, "pciDevices">,
  kind: string,
  vendor: string,
  isProduct = (_id: string) => true,
): boolean {
  return pciDevices.some((each) => each.class_id === kind && each.vendor_id === vendor && isProduct(each.product_id));
}
