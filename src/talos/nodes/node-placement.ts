/** Selects the host of each virtual node and the storages of its disks. */

import { migrationObstacle } from "../../config/host-groups.ts";
import { type ClusterConfig, type SharedConfig, unknownName } from "../../config/index.ts";
import type { Problem } from "../../config/problems.ts";
import { counted } from "../../model/counted.ts";
import type { Deployed } from "../../model/facts.ts";
import { homeOf } from "../../proxmox/vms/vm-holds.ts";
import { devicesOf, hostsWith, type Placed, unknownMappings } from "./node-devices.ts";
import { type Member, rangeOf } from "./node-members.ts";
import { overrideKey } from "./node-settings.ts";

type Proxmox = SharedConfig["proxmox"];
type Node = Pick<Member, "name" | "derivedName" | "role" | "pool" | "suffix">;

/**
 * Selects the hosts of the control plane nodes in a deployed cluster. Each node stays on its host, unless that host has
 * more than an even share of them. Such a host keeps the nodes that round robin would place on it, because any others
 * were migrated to it. New and displaced nodes go to the hosts that have room.
 * @param deployed nodes with their hosts
 */
export function controlPlaneHosts(
  members: readonly Member[],
  { controlPlanes, overrides }: ClusterConfig,
  proxmox: Proxmox,
  deployed: Deployed["nodes"] = new Map(),
): ReadonlyMap<string, string> {
  const { hosts } = proxmox;
  const names = (controlPlanes.hosts ?? Object.keys(hosts)).filter((name) => hosts[name]);
  const virtual = members.filter(({ role, metal }) => role === "controlplane" && !metal);
  const most = Math.ceil(virtual.length / names.length);
  const placed = new Map<string, string>();
  const hasSpace = (host: string) => [...placed.values()].filter((each) => each === host).length < most;
  const isMoved = ({ name, suffix }: Member) =>
    Number(homeOf(deployed.get(name)) !== names[(suffix - rangeOf("controlplane").first) % names.length]);
  for (const member of virtual.toSorted((a, b) => isMoved(a) - isMoved(b))) {
    const { name } = member;
    const host = homeOf(deployed.get(name)) ?? "";
    const stays = hasSpace(host) || migrationObstacle(proxmox, names) !== undefined;
    if (!overrides[overrideKey(member)]?.host && names.includes(host) && stays) placed.set(name, host);
  }
  if (placed.size === 0) return placed;
  for (const member of virtual) {
    const { host } = overrides[overrideKey(member)] ?? {};
    if (host) placed.set(member.name, host);
  }
  for (const { name } of virtual) if (!placed.has(name)) placed.set(name, names.find(hasSpace) ?? "");
  return placed;
}

/**
 * Selects the host of a node: that of its override, the preferred one, or round robin by its number (the suffix) over
 * the hosts of its pool, so that a new or removed node does not move others. A node with devices only runs on hosts
 * that have them.
 * @param preferred host, such as that of the deployed node. @default none
 */
export function placeNode(
  member: Node,
  config: ClusterConfig,
  proxmox: Proxmox,
  preferred?: string,
): { host?: string; problems: Problem[] } {
  const key = overrideKey(member);
  const { host } = config.overrides[key] ?? {};
  const devices = devicesOf(config, member);
  const problems = [
    ...(host ? unknownName(`overrides.${key}.host`, host, "host", Object.keys(proxmox.hosts)) : []),
    ...unknownMappings(devices, proxmox),
  ];
  const lacks = (name: string) => devices.find((device) => hostsWith(device, proxmox)?.includes(name) === false);
  if (host) {
    const device = problems.length === 0 ? lacks(host) : undefined;
    if (device) {
      problems.push({
        path: `overrides.${key}.host`,
        value: host,
        message: `${member.name} uses the ${device.kind} mapping "${device.mapping}", which ${host} does not have`,
        allowed: hostsWith(device, proxmox)?.join(", "),
      });
    }
    return { host, problems };
  }
  const isControlPlane = member.role === "controlplane";
  const pool = isControlPlane ? config.controlPlanes : config.workers[member.pool];
  const hosts = (pool?.hosts ?? Object.keys(proxmox.hosts)).filter((name) => proxmox.hosts[name]);
  const candidates = hosts.filter((name) => !lacks(name));
  if (candidates.length === 0 && hosts.length > 0) {
    const poolPath = poolPathOf(member);
    const carriers = Object.keys(proxmox.hosts).filter((name) => !lacks(name));
    problems.push({
      path: devices[0]?.path ?? poolPath,
      value: devices[0]?.mapping,
      message: `no host of ${poolPath} has ${devices.map(({ kind, mapping }) => `the ${kind} mapping "${mapping}"`).join(" and ")}`,
      allowed:
        carriers.length > 0
          ? `one of the hosts ${carriers.join(", ")} in ${poolPath}.hosts`
          : "devices that one host has together",
    });
  }
  if (preferred !== undefined && candidates.includes(preferred)) return { host: preferred, problems };
  return { host: candidates[(member.suffix - rangeOf(member.role).first) % candidates.length], problems };
}

export function virtualPoolProblems(members: readonly Member[], { hosts }: Proxmox): Problem[] {
  if (Object.keys(hosts).length > 0) return [];
  const pools = new Set(members.filter(({ metal }) => !metal).map(poolPathOf));
  const hint = "for a cluster of bare-metal nodes only, set controlPlanes: { count: 0 } and workers: {}";
  return [...pools].map((path) => ({ path, message: "needs VMs, but orrery:shared has no proxmox.hosts", hint }));
}

function poolPathOf({ role, pool }: Node): string {
  return role === "controlplane" ? "controlPlanes" : `workers.${pool}`;
}

/** Reports unknown hosts of pools once for each pool. */
export function poolHostProblems(config: ClusterConfig, proxmox: Proxmox): Problem[] {
  const pools = Object.entries(config.workers).map(([pool, { hosts }]) => ({ path: `workers.${pool}`, hosts }));
  return [{ path: "controlPlanes", hosts: config.controlPlanes.hosts }, ...pools].flatMap(({ path, hosts = [] }) =>
    hosts.flatMap((host, index) => unknownName(`${path}.hosts[${index}]`, host, "host", Object.keys(proxmox.hosts))),
  );
}

/** Reports control planes that would share a host although another one has fewer, unless each has its host set. */
export function sharedHostProblems(
  placed: readonly Placed[],
  config: ClusterConfig,
  proxmox: Proxmox,
  deployed?: Deployed["nodes"],
): Problem[] {
  const controlPlanes = placed.filter(({ member }) => member.role === "controlplane");
  if (controlPlanes.every(({ member }) => config.overrides[overrideKey(member)]?.host)) return [];
  const hosts = config.controlPlanes.hosts ?? Object.keys(proxmox.hosts);
  const most = Math.ceil(controlPlanes.length / Math.max(1, hosts.length));
  return Object.entries(Object.groupBy(controlPlanes, ({ host }) => host)).flatMap(
    ([host, group = []]): Problem | [] => {
      if (group.length <= most) return [];
      const isDeployed = group.every(({ member }) => deployed?.get(member.name)?.host === host);
      if (isDeployed && migrationObstacle(proxmox, hosts)) return [];
      const names = group.map(({ member }) => member.name);
      return {
        path: `overrides.${group.map(({ member }) => overrideKey(member)).at(-1)}.host`,
        value: host,
        message: `${names.join(" and ")} would run on ${host} together, so they would fail together`,
        allowed: `at most ${counted(most, "control plane")} on each of ${hosts.join(", ")}`,
        hint: "set the host of one of them in overrides, or use other suffixes",
      };
    },
  );
}
