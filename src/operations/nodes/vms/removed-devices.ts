/**
 * Finds the devices that an update would remove from a VM, to refuse it or to warn. The loss of a TPM is refused
 * elsewhere. Pure functions.
 */

import { settingsPlace } from "../../../config/command-name.ts";
import type { Warning } from "../../../model/effects.ts";
import { removedDisks } from "../../../proxmox/vms/disk-order.ts";
import {
  cards,
  type DeviceKind,
  describeDevice,
  foreignDevices,
  hardware,
  inValues,
  managedDevices,
  without,
} from "../../../proxmox/vms/host-devices.ts";
import { devicesDiffer } from "../../../proxmox/vms/vm-changes.ts";
import type { VmConfig } from "../../../proxmox/vms/vm-control.ts";
import { restartingInputs } from "../../../proxmox/vms/vm-restarts.ts";
import type { VmUpdate } from "./vm-update.ts";

/** Returns the kinds of device whose input changes. Pulumi's Proxmox provider rewrites all devices of such a kind. */
export function changedKinds({ old, next, isImported }: VmUpdate): DeviceKind[] {
  const changed = isImported ? [] : restartingInputs(old, next);
  return hardware.filter(({ input }) => changed.includes(input));
}

/** Returns why an update would remove devices that someone has added by hand. */
export function foreignDeviceProblem(update: VmUpdate, config: VmConfig): string | undefined {
  const problems = changedKinds(update).flatMap((kind) => {
    const present = managedDevices(kind, config, update.next);
    const foreign = foreignDevices(kind, present, update.record.devices ?? [], update.next);
    if (foreign.length === 0) return [];
    const listing = kind.setting ? `list it in the node's \`${kind.setting}\`, or ` : "";
    return `the provider would remove ${foreign.map((device) => describeDevice(kind, device)).join(", ")}, which ${settingsPlace()} does not name; ${listing}remove it in Proxmox VE until \`up\` has finished`;
  });
  return problems.join("\n") || undefined;
}

export function lostDeviceWarnings(node: string, update: VmUpdate): Warning[] {
  const { old, next, config, isImported } = update;
  if (isImported) return [];
  const present = (kind: DeviceKind) =>
    config.isKnown ? managedDevices(kind, config.value, next) : inValues(kind, old);
  const unwanted = (kind: DeviceKind): string[] => {
    const wanted = inValues(kind, next).map(({ identity }) => identity);
    return without(present(kind), wanted, ({ identity }) => identity).map((device) => describeDevice(kind, device));
  };

  const ofHardware = changedKinds(update).flatMap((kind) => {
    const hint = kind.setting ? `; to keep it, set it in the node's \`${kind.setting}\`` : "";
    return unwanted(kind).map((device) => device + hint);
  });
  // Only a surplus of NICs counts as a loss, because a NIC that gets another bridge or VLAN stays.
  const surplus = present(cards).length - inValues(cards, next).length;
  const ofCards =
    surplus > 0 && devicesDiffer(old.networkDevices, next.networkDevices) ? unwanted(cards).slice(-surplus) : [];
  // Only disks in the state can be lost, because `up` refuses to detach any other disk.
  const ofDisks = removedDisks(old, next).map(
    (disk) => `the disk ${disk.interface} (${disk.size} GiB on ${disk.datastoreId})`,
  );
  return [...ofHardware, ...ofCards, ...ofDisks].map((device) => ({
    text: `the VM of ${node} loses ${device}`,
    effects: ["device-loss"],
    nodes: [node],
  }));
}
