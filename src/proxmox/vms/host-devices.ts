/**
 * Finds the PCI, USB and other devices that were added to a VM by hand, so that an update doesn't remove them. Orrery
 * lists its own devices in the VM's record (`VmRecord`) in the state. If the inputs differ from the state in one kind
 * of device, the Pulumi provider overwrites or deletes all devices of that kind. It never deletes a random number
 * generator or an EFI disk. Pure functions.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmUpdate`, `vmReadCustom`,
 * `getUSBInfo`).
 */
import { isDeepStrictEqual } from "node:util";
import { optionsIn } from "./manual-settings.ts";
import type { VmConfig } from "./vm-control.ts";
import { restartingInputs } from "./vm-restarts.ts";
import type { VmValues } from "./vm-volumes.ts";

export interface DeviceKind {
  label: string;
  /** Name of the provider's input. */
  input: string;
  /** Key in the configuration file, without its number. */
  key: string;
  /** Number of keys that the provider manages. @default one, without a number */
  slots?: number;
  /** Number of keys that the provider writes, if it never reads or deletes those after `slots`. @default `slots` */
  writtenSlots?: number;
  /** Inputs that identify a device, with their options in the configuration file. The first option can lack its name. */
  identity: Record<string, string>;
  /** Node setting in the stack file in which a user can declare such a device, so that it stays. @default none */
  setting?: string;
}

interface Device {
  slot: string;
  /** `mapping=gpu` */
  identity: string;
}

export const cards: DeviceKind = {
  label: "NIC",
  input: "networkDevices",
  key: "net",
  slots: 32,
  identity: { bridge: "bridge", vlanId: "tag" },
};

export const hardware: DeviceKind[] = [
  {
    label: "PCI device",
    input: "hostpcis",
    key: "hostpci",
    slots: 16,
    identity: { id: "host", mapping: "mapping" },
    setting: "pciDevices",
  },
  {
    label: "USB device",
    input: "usbs",
    key: "usb",
    slots: 4,
    writtenSlots: 14,
    identity: { host: "host", mapping: "mapping" },
    setting: "usbDevices",
  },
  { label: "serial port", input: "serialDevices", key: "serial", slots: 4, identity: { device: "device" } },
  { label: "audio device", input: "audioDevice", key: "audio", slots: 1, identity: { device: "device" } },
  { label: "shared folder", input: "virtiofs", key: "virtiofs", slots: 8, identity: { mapping: "dirid" } },
  { label: "device", input: "watchdog", key: "watchdog", identity: { model: "model" }, setting: "watchdog" },
];

/** Returns the devices in a VM's inputs or outputs, in the format of `VmRecord.devices`: `usb mapping=zigbee`. */
export function deviceEntries(vm: VmValues): string[] {
  return hardware.flatMap((kind) => inValues(kind, vm).map((device) => entryOf(kind, device)));
}

/** Returns the next value of `VmRecord.devices`: the wanted devices, and the recorded ones that the VM still has. */
export function ownDevices(config: VmConfig, recorded: readonly string[], wanted: readonly string[]): string[] {
  const attached = hardware.flatMap((kind) =>
    inConfig(kind, config, kind.writtenSlots).map((device) => entryOf(kind, device)),
  );
  const remaining = recorded.filter((entry) => attached.includes(entry));
  return [...wanted, ...without(remaining, wanted, String)].sort();
}

/** Returns the devices that are neither wanted nor in the record, and so were added by hand. */
export function foreignDevices(
  kind: DeviceKind,
  present: Device[],
  own: readonly string[],
  wanted: VmValues,
): Device[] {
  const named = inValues(kind, wanted).map((device) => entryOf(kind, device));
  return without(present, [...named, ...without(own, named, String)], (device) => entryOf(kind, device));
}

/**
 * Returns the kinds of devices that an update must leave alone: those in which the state only differs from the wanted
 * inputs by devices that were added by hand, or that the provider cannot read.
 * @param config undefined if it was not read
 */
export function kindsToKeep(
  config: VmConfig | undefined,
  stored: VmValues,
  own: readonly string[],
  wanted: VmValues,
): DeviceKind[] {
  return hardware.filter((kind) => {
    if (onlyLacksUnread(kind, config, stored, wanted)) return true;
    const [live = [], read = []] = [inConfig(kind, config ?? {}), inValues(kind, stored)].map((present) =>
      foreignDevices(kind, present, own, wanted),
    );
    if (live.length + read.length === 0) return false;
    const blocks = blocksOf(kind, stored).filter(({ device }) => !read.some(({ slot }) => slot === device.slot));
    const valuesOf = (list: typeof blocks): VmValues => ({ [kind.input]: list.map(({ block }) => block) });
    return restartingInputs(valuesOf(blocks), valuesOf(blocksOf(kind, wanted))).length === 0;
  });
}

/**
 * Returns whether the state only lacks devices in slots that the provider writes but never reads. The provider would
 * otherwise write them again in every run, and restart the VM.
 */
function onlyLacksUnread(kind: DeviceKind, config: VmConfig | undefined, stored: VmValues, wanted: VmValues): boolean {
  const { input, slots, writtenSlots } = kind;
  const unread = writtenSlots ? inValues(kind, wanted).slice(slots) : [];
  if (unread.length === 0) return false;
  const readable = (vm: VmValues): VmValues => ({ [input]: [vm[input] ?? []].flat().slice(0, slots) });
  const attached = config ? inConfig(kind, config, writtenSlots) : unread;
  return (
    restartingInputs(readable(stored), readable(wanted)).length === 0 &&
    unread.every((device) => attached.some((each) => isDeepStrictEqual(each, device)))
  );
}

/** Returns Orrery's devices in keys that the wanted inputs no longer use, and that the provider cannot delete. */
export function undeletedDevices(kind: DeviceKind, config: VmConfig, own: readonly string[], wanted: VmValues) {
  const managed = managedDevices(kind, config, wanted).length;
  const others = inConfig(kind, config, kind.writtenSlots).slice(managed);
  return others.filter((device) => own.includes(entryOf(kind, device)));
}

/** Returns the devices of a VM that an update to the wanted inputs can overwrite or delete. */
export function managedDevices(kind: DeviceKind, config: VmConfig, wanted: VmValues): Device[] {
  const slots = kind.writtenSlots && Math.max(kind.slots ?? 0, inValues(kind, wanted).length);
  return inConfig(kind, config, slots);
}

/** `the USB device usb0 (host=1-2)` */
export function describeDevice({ label }: DeviceKind, { slot, identity }: Device): string {
  return `the ${label} ${slot} (${identity})`;
}

/** Removes one item for each name. Slots do not count, because the devices after a removed one move up. */
export function without<T>(items: readonly T[], names: readonly string[], nameOf: (item: T) => string): T[] {
  const left = [...names];
  return items.filter((item) => {
    const index = left.indexOf(nameOf(item));
    if (index >= 0) left.splice(index, 1);
    return index < 0;
  });
}

export function inConfig(kind: DeviceKind, config: VmConfig, slots = kind.slots): Device[] {
  const { key, identity } = kind;
  const names = Object.values(identity);
  const keys = slots ? Array.from({ length: slots }, (_, index) => key + index) : [key];
  return keys
    .filter((slot) => config[slot] !== undefined)
    .map((slot) => {
      const options = optionsIn(String(config[slot]), names[0] ?? "");
      return deviceOf(
        slot,
        names.map((name) => [name, options[name]]),
      );
    });
}

export function inValues(kind: DeviceKind, vm: VmValues): Device[] {
  return blocksOf(kind, vm).map(({ device }) => device);
}

function blocksOf({ input, key, slots, identity }: DeviceKind, vm: VmValues): { block: VmValues; device: Device }[] {
  const blocks = [vm[input] ?? []].flat() as (VmValues | null)[];
  return blocks.flatMap((block, index) => {
    if (!block || block.enabled === false) return [];
    const slot = key === "hostpci" ? textOf(block.device) : key + (slots ? index : "");
    const options = Object.entries(identity).map(([name, option]): [string, unknown] => [option, block[name]]);
    return { block, device: deviceOf(slot, options) };
  });
}

function entryOf({ key }: DeviceKind, { identity }: Device): string {
  return `${key} ${identity}`;
}

function deviceOf(slot: string, options: [name: string, value: unknown][]): Device {
  return { slot, identity: options.flatMap(([name, value]) => (value ? `${name}=${textOf(value)}` : [])).join(",") };
}

/** Returns `unknown` for an object: a user's transform can set a Pulumi output, which has no value yet. */
function textOf(value: unknown): string {
  return typeof value === "object" ? "unknown" : String(value);
}
