/** Devices of the hosts that are passed through to VMs with resource mappings. */

import { type ClusterConfig, type SharedConfig, unknownName } from "../../config/index.ts";
import { type Problem, uniqueByPath } from "../../config/problems.ts";
import { counted } from "../../model/counted.ts";
import { type NodeIdentity, overrideKey, settingsLayers, settingsPath } from "./node-settings.ts";

type Proxmox = SharedConfig["proxmox"];

/** A virtual node and its host. */
export interface Placed {
  member: NodeIdentity;
  host: string;
}

interface Device {
  kind: "PCI" | "USB";
  mapping: string;
  path: string;
}

const lists = { pciDevices: "PCI", usbDevices: "USB" } as const;
const mappings = { PCI: "pciMappings", USB: "usbMappings" } as const;

export function devicesOf(config: ClusterConfig, node: NodeIdentity): Device[] {
  const name = overrideKey(node);
  const gpu = config.overrides[name]?.gpu;
  const layers = settingsLayers(config, node);
  return [
    ...(gpu ? [{ kind: "PCI" as const, mapping: gpu.mapping, path: `overrides.${name}.gpu.mapping` }] : []),
    ...(["pciDevices", "usbDevices"] as const).flatMap((key) => {
      const names = layers.findLast(({ settings }) => settings[key])?.settings[key] ?? [];
      const path = settingsPath(config, node, key);
      return names.map((mapping, index): Device => ({ kind: lists[key], mapping, path: `${path}[${index}]` }));
    }),
  ];
}

/**
 * Returns the devices of a host in a mapping, as PCI addresses or USB ports; undefined if the mapping does not exist.
 */
export function devicesOn(host: string, { kind, mapping }: Device, proxmox: Proxmox): string[] | undefined {
  const maps: readonly { host: string; id: string; path?: string }[] | undefined = proxmox[mappings[kind]][mapping];
  return maps?.filter((map) => map.host === host).map(({ id, path }) => path ?? id);
}

/** Returns the hosts with a device; undefined if its mapping does not exist. */
export function hostsWith({ kind, mapping }: Device, proxmox: Proxmox): string[] | undefined {
  const maps: readonly { host: string }[] | undefined = proxmox[mappings[kind]][mapping];
  return maps && [...new Set(maps.map(({ host }) => host))];
}

export function unknownMappings(devices: readonly Device[], proxmox: Proxmox): Problem[] {
  return devices.flatMap(({ kind, mapping, path }) =>
    unknownName(path, mapping, `${kind} mapping`, Object.keys(proxmox[mappings[kind]])),
  );
}

/** A device of a node, with the PCI addresses or USB ports that Proxmox VE can choose from. */
export interface DeviceUse {
  node: string;
  device: Device;
  host: string;
  paths: string[];
}

export function deviceUses(placed: readonly Placed[], config: ClusterConfig, proxmox: Proxmox): DeviceUse[] {
  return placed.flatMap(({ member, host }) =>
    devicesOf(config, member).flatMap((device): DeviceUse[] => {
      const paths = [...new Set(devicesOn(host, device, proxmox))];
      return paths.length > 0 ? [{ node: member.name, device, host, paths }] : [];
    }),
  );
}

/**
 * Returns whether every device that `use` can get is also available to `other`. Two mappings can contain the same
 * device, and a PCI address without a function, such as `0000:01:00`, stands for all functions.
 */
export function competesWith(use: DeviceUse, other: DeviceUse): boolean {
  if (use.device.kind !== other.device.kind || use.host !== other.host) return false;
  return use.paths.every((path) => other.paths.some((each) => isSameDevice(use.device.kind, path, each)));
}

export function isSameDevice(kind: DeviceUse["device"]["kind"], a: string, b: string): boolean {
  return a === b || (kind === "PCI" && (a.startsWith(`${b}.`) || b.startsWith(`${a}.`)));
}

/** Reports devices that are used more often than a host has them, by several nodes or by one. */
export function sharedDeviceProblems(placed: readonly Placed[], config: ClusterConfig, proxmox: Proxmox): Problem[] {
  const uses = deviceUses(placed, config, proxmox);
  return uniqueByPath(
    uses.flatMap((use): Problem | [] => {
      const users = uses.filter((other) => competesWith(other, use));
      const { host, paths, device } = use;
      const last = users.at(-1)?.device;
      if (!last || users.length <= paths.length) return [];
      const names = [...new Set(users.map(({ node }) => node))];
      const used = [...new Set(users.map((each) => `"${each.device.mapping}"`))];
      const who = names.length > 1 ? `${names.join(" and ")} use` : `${names[0]} uses`;
      const count = counted(paths.length, "such device");
      const message =
        used.length > 1
          ? `${who} the ${device.kind} mappings ${used.join(" and ")}, which both contain ${paths.join(" and ")} on ${host}`
          : `${who} the ${device.kind} mapping ${used[0]}${names.length > 1 ? "" : ` ${users.length} times`} on ${host}, which has ${count}`;
      return {
        path: last.path,
        value: last.mapping,
        message,
        allowed: names.length > 1 ? "one node per device" : "each device once",
      };
    }),
  );
}
