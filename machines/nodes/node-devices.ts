/** Devices of the hosts that are passed through to VMs with resource mappings. */
import { type ClusterConfig, type SharedConfig, unknownName } from "../../config/index.ts";
import type { Problem } from "../../config/problems.ts";
import { type NodeIdentity, settingsLayers, settingsPath } from "./node-settings.ts";

type Proxmox = SharedConfig["proxmox"];

/** A virtual node and its host. */
export interface Placed {
  member: NodeIdentity;
  host: string;
}

export interface Device {
  kind: "PCI" | "USB";
  mapping: string;
  path: string;
}

const lists = { pciDevices: "PCI", usbDevices: "USB" } as const;
const mappings = { PCI: "pciMappings", USB: "usbMappings" } as const;

export function devicesOf(config: ClusterConfig, node: NodeIdentity): Device[] {
  const gpu = config.overrides[node.name]?.gpu;
  const layers = settingsLayers(config, node);
  return [
    ...(gpu ? [{ kind: "PCI" as const, mapping: gpu.mapping, path: `overrides.${node.name}.gpu.mapping` }] : []),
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

/** Reports devices that more nodes use than a host has. */
export function sharedDeviceProblems(placed: readonly Placed[], config: ClusterConfig, proxmox: Proxmox): Problem[] {
  const users = new Map<string, string[]>();
  const problems = new Map<string, Problem>();
  for (const { member, host } of placed) {
    for (const device of devicesOf(config, member)) {
      const { kind, mapping, path } = device;
      const key = `${kind} ${mapping} ${host}`;
      const names = [...(users.get(key) ?? []), member.name];
      users.set(key, names);
      const count = devicesOn(host, device, proxmox)?.length ?? 0;
      if (count === 0 || names.length <= count) continue;
      const message = `${names.join(" and ")} use the ${kind} mapping "${mapping}" on ${host}, which has ${count} such device${count === 1 ? "" : "s"}`;
      // The last problem contains all nodes.
      problems.set(key, { path, value: mapping, message, allowed: "one node per device" });
    }
  }
  return [...problems.values()];
}
