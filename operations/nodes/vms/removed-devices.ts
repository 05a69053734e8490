/**
 * Names the devices that an update removes from a VM. If the inputs differ from the state in one kind of device, the provider
 * overwrites or deletes all devices of that kind, including those that were added by hand. It never deletes a random number
 * generator or an EFI disk. `up` refuses the loss of a TPM.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmUpdate`, `vmReadCustom`).
 */

import { removedDisks } from "../../../machines/proxmox/vms/disk-order.ts";
import { optionsIn } from "../../../machines/proxmox/vms/manual-settings.ts";
import { devicesDiffer } from "../../../machines/proxmox/vms/vm-changes.ts";
import type { VmConfig } from "../../../machines/proxmox/vms/vm-control.ts";
import { restartingInputs } from "../../../machines/proxmox/vms/vm-restarts.ts";
import type { VmValues } from "../../../machines/proxmox/vms/vm-volumes.ts";
import type { Warning } from "../../../model/effects.ts";
import type { VmUpdate } from "./update-blockers.ts";

interface Kind {
  label: string;
  /** Name of the provider's input. */
  input: string;
  /** Key in the configuration file, without its number. */
  key: string;
  /** Number of keys that the provider manages. @default one, without a number */
  slots?: number;
  /** Inputs that identify a device, with their options in the configuration file. The first option can lack its name. */
  identity: Record<string, string>;
  /** Setting of a node that keeps a device. @default none */
  setting?: string;
}

interface Device {
  slot: string;
  /** `mapping=gpu` */
  identity: string;
}

const cards: Kind = {
  label: "NIC",
  input: "networkDevices",
  key: "net",
  slots: 32,
  identity: { bridge: "bridge", vlanId: "tag" },
};

const hardware: Kind[] = [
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
    identity: { host: "host", mapping: "mapping" },
    setting: "usbDevices",
  },
  { label: "serial port", input: "serialDevices", key: "serial", slots: 4, identity: { device: "device" } },
  { label: "audio device", input: "audioDevice", key: "audio", slots: 1, identity: { device: "device" } },
  { label: "shared folder", input: "virtiofs", key: "virtiofs", slots: 8, identity: { mapping: "dirid" } },
  { label: "device", input: "watchdog", key: "watchdog", identity: { model: "model" }, setting: "watchdog" },
];

export function lostDeviceWarnings(node: string, { old, next, config, isImported }: VmUpdate): Warning[] {
  if (isImported) return [];
  const loss = (device: string): Warning => ({
    text: `the VM of ${node} loses ${device}`,
    effects: ["device-loss"],
    nodes: [node],
  });
  const present = (kind: Kind): Device[] => (config.isKnown ? inConfig(kind, config.value) : inValues(kind, old));
  const unwanted = (kind: Kind): string[] =>
    without(present(kind), inValues(kind, next)).map(({ slot, identity }) => `the ${kind.label} ${slot} (${identity})`);

  const changed = restartingInputs(old, next);
  const ofHardware = hardware.flatMap((kind): Warning[] => {
    const hint = kind.setting ? `; to keep it, set it in the node's \`${kind.setting}\`` : "";
    if (!changed.includes(kind.input)) {
      // Every update reads all devices into the state, which then differs from the inputs.
      return unwanted(kind).map((device) => ({
        text: `${device} was added to the VM of ${node} by hand, and the \`up\` after this one removes it${hint}`,
      }));
    }
    const unread = `cannot read the VM of ${node}, which also loses each ${kind.label} that was added by hand`;
    return [
      ...unwanted(kind).map((device) => loss(device + hint)),
      ...(config.isKnown || !kind.slots ? [] : [{ text: `${unread}: ${config.reason}`, stableText: unread }]),
    ];
  });
  // A card that gets another bridge or VLAN stays.
  const surplus = present(cards).length - inValues(cards, next).length;
  const ofCards =
    surplus > 0 && devicesDiffer(old.networkDevices, next.networkDevices) ? unwanted(cards).slice(-surplus) : [];
  // `up` refuses to detach a disk that the state lacks.
  const ofDisks = removedDisks(old, next).map(
    (disk) => `the disk ${disk.interface} (${disk.size} GiB on ${disk.datastoreId})`,
  );
  return [...ofHardware, ...[...ofCards, ...ofDisks].map(loss)];
}

/** Ignores the slots, because the devices after a removed one move up. */
function without(present: Device[], wanted: Device[]): Device[] {
  const left = wanted.map(({ identity }) => identity);
  return present.filter(({ identity }) => {
    const index = left.indexOf(identity);
    if (index >= 0) left.splice(index, 1);
    return index < 0;
  });
}

function inConfig({ key, slots, identity }: Kind, config: VmConfig): Device[] {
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

function inValues({ input, key, slots, identity }: Kind, vm: VmValues): Device[] {
  const blocks = [vm[input] ?? []].flat() as (Record<string, unknown> | null)[];
  return blocks.flatMap((block, index) => {
    if (!block || block.enabled === false) return [];
    const slot = key === "hostpci" ? String(block.device) : key + (slots ? index : "");
    return deviceOf(
      slot,
      Object.entries(identity).map(([name, option]) => [option, block[name]]),
    );
  });
}

function deviceOf(slot: string, options: [name: string, value: unknown][]): Device {
  return { slot, identity: options.flatMap(([name, value]) => (value ? `${name}=${value}` : [])).join(",") };
}
