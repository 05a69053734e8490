/**
 * Reads the hosts and where the guests are now.
 * Source: github.com/proxmox/pve-manager: PVE/API2/Cluster.pm (`resources`) and PVE/API2Tools.pm. Hosts and tags are
 * current. Names, status and sizes are up to ten seconds old, and are missing for the guests of a host that does not
 * answer.
 */
import { messageOf } from "../../model/message.ts";
import type { Client } from "../group-access.ts";
import { type Marks, marksIn, tagsIn } from "./vm-marks.ts";

export interface ListedHost {
  name: string;
  /** `online`, `offline`, or `unknown` if it reports no statistics. */
  status: string;
  freeMiB: number;
  /** Error of its endpoint. The host then counts as offline, and its guests are unknown. @default none */
  problem?: string;
}

export interface ListedGuest extends Marks {
  vmId: number;
  isVm: boolean;
  /** @default false */
  isTemplate?: true;
  host: string;
  /** @default unknown */
  name?: string;
  tags: string[];
  /** @default none, or the token cannot see it */
  pool?: string;
  /** `running`, `stopped` or `unknown`. */
  status: string;
  /** Task that blocks others, such as `backup` or `migrate`. @default none */
  lock?: string;
  /** State in the manager for high availability, such as `started` or `migrate`. @default not managed */
  haState?: string;
  /** Hosts of its Proxmox cluster. Guests behind other endpoints can have the same VM ID. @default all hosts */
  group?: string[];
}

export interface Inventory {
  hosts: ListedHost[];
  guests: ListedGuest[];
}

interface Resource {
  type: string;
  vmid: number;
  template?: number;
  node: string;
  name?: string;
  tags?: string;
  status?: string;
  lock?: string;
  hastate?: string;
  pool?: string;
}

/** @throws Error if no endpoint can be read */
export async function readInventory(api: Client): Promise<Inventory> {
  const { groups = [] } = api;
  if (groups.length < 2) return readGroup(api);
  const parts = await Promise.all(
    groups.map(async (client): Promise<Inventory & { error?: unknown }> => {
      try {
        const { hosts, guests } = await readGroup(client);
        const group = hosts.map(({ name }) => name);
        const missing = client.hosts.filter((host) => !group.includes(host));
        if (missing.length === client.hosts.length) throw new Error(`its endpoint only has ${group.join(", ")}`);
        return { hosts, guests: guests.map((guest) => ({ ...guest, group })) };
      } catch (error) {
        return { hosts: client.hosts.map((name) => silentHost(name, messageOf(error))), guests: [], error };
      }
    }),
  );
  const hosts = parts.flatMap((part) => part.hosts);
  if (hosts.every(({ problem }) => problem)) throw parts[0]?.error;
  return { hosts, guests: parts.flatMap((part) => part.guests) };
}

export function silentHost(name: string, problem: string): ListedHost {
  return { name, status: "offline", freeMiB: 0, problem };
}

/** A VM, with a host that it has been on. Without a host, the guests of all endpoints are searched. */
export interface KnownVm {
  vmId?: number;
  host?: string;
}

export function isSameVm({ vmId, group }: ListedGuest, vm: KnownVm): boolean {
  return vmId === vm.vmId && (vm.host === undefined || (group?.includes(vm.host) ?? true));
}

/** Returns why an inventory lacks the guests of a host; undefined if it has them. @param host @default any */
export function gapIn({ hosts }: Inventory, host?: string): string | undefined {
  const silent = hosts.find(({ name, problem }) => problem && name === (host ?? name));
  return silent && `host ${silent.name} cannot be read: ${silent.problem}`;
}

async function readGroup(api: Client): Promise<Inventory> {
  const [nodes, resources] = await Promise.all([
    api.call<{ node: string; status: string; maxmem?: number; mem?: number }[]>("GET", "/nodes"),
    api.call<Resource[]>("GET", "/cluster/resources?type=vm"),
  ]);
  const names = nodes.map(({ node }) => node);
  return {
    hosts: nodes.map(({ node, status, maxmem = 0, mem = 0 }) => ({
      name: node,
      status,
      freeMiB: Math.floor((maxmem - mem) / 1024 ** 2),
    })),
    guests: resources.map(({ type, vmid, node, name, tags, status = "unknown", lock, hastate, template, pool }) => ({
      ...{ vmId: vmid, isVm: type === "qemu", host: node, name, tags: tagsIn(tags), status, lock },
      ...(template ? { isTemplate: true as const } : {}),
      ...(pool ? { pool } : {}),
      ...(hastate && hastate !== "ignored" ? { haState: hastate } : {}),
      ...marksIn(tagsIn(tags), names),
    })),
  };
}

export function isHostOffline({ hosts }: Inventory, host: string): boolean {
  return hosts.some(({ name, status }) => name === host && status === "offline");
}

/** Returns the hosts that must get no VMs, with the reason: "is offline". */
export function unavailableHosts({ hosts, guests }: Inventory): Map<string, string> {
  return new Map([
    ...hosts.flatMap(({ name, status }) => (status === "offline" ? [[name, "is offline"] as const] : [])),
    ...guests.flatMap(({ maintainedHost: host }) => (host ? [[host, "is in maintenance"] as const] : [])),
  ]);
}
