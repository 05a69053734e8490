/**
 * Reads the hosts and where the guests are now.
 * Source: github.com/proxmox/pve-manager: PVE/API2/Cluster.pm (`resources`) and PVE/API2Tools.pm. Hosts and tags are
 * current. Names, status and sizes are up to ten seconds old, and are missing for the guests of a silent host.
 */
import type { ProxmoxApi } from "./api.ts";
import { type Marks, marksIn, tagsIn } from "./vm-marks.ts";

export interface ListedHost {
  name: string;
  /** `online`, `offline`, or `unknown` if it reports no statistics. */
  status: string;
  freeMiB: number;
}

export interface ListedGuest extends Marks {
  vmId: number;
  isVm: boolean;
  host: string;
  /** @default unknown */
  name?: string;
  tags: string[];
  /** `running`, `stopped` or `unknown`. */
  status: string;
  /** Task that blocks others, such as `backup` or `migrate`. @default none */
  lock?: string;
  /** State in the manager for high availability, such as `started` or `migrate`. @default not managed */
  haState?: string;
}

export interface Inventory {
  hosts: ListedHost[];
  guests: ListedGuest[];
}

interface Resource {
  type: string;
  vmid: number;
  node: string;
  name?: string;
  tags?: string;
  status?: string;
  lock?: string;
  hastate?: string;
}

export async function readInventory(api: Pick<ProxmoxApi, "call">): Promise<Inventory> {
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
    guests: resources.map(({ type, vmid, node, name, tags, status = "unknown", lock, hastate }) => ({
      ...{ vmId: vmid, isVm: type === "qemu", host: node, name, tags: tagsIn(tags), status, lock },
      ...(hastate && hastate !== "ignored" ? { haState: hastate } : {}),
      ...marksIn(tagsIn(tags), names),
    })),
  };
}

/** Returns the hosts that must get no VMs, with the reason: "is offline". */
export function unavailableHosts({ hosts, guests }: Inventory): Map<string, string> {
  return new Map([
    ...hosts.flatMap(({ name, status }) => (status === "offline" ? [[name, "is offline"] as const] : [])),
    ...guests.flatMap(({ maintainedHost: host }) => (host ? [[host, "is in maintenance"] as const] : [])),
  ]);
}

/** Returns the VM of a node; undefined if it does not exist, or if another machine has taken its ID. */
export function vmOfNode({ guests }: Inventory, cluster: string, node: { name: string; vmId?: number }) {
  return guests.find(
    ({ vmId, isVm, name = node.name, tags }) =>
      vmId === node.vmId && isVm && (name === node.name || tags.includes(cluster)),
  );
}
