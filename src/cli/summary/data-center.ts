/**
 * Hosts and their guests for `status --json`.
 * Sources: github.com/proxmox/pve-manager: PVE/API2/Nodes.pm (`index`) and Cluster.pm (`resources`).
 */

import { hostGroups } from "../../config/host-groups.ts";
import { type SharedConfig, usesProxmox } from "../../config/index.ts";
import { messageOf } from "../../model/message.ts";
import type { Get } from "../doctor/findings.ts";
import type { Host } from "../doctor/hosts.ts";

export interface HostStatus {
  name: string;
  state: "online" | "offline" | "unknown";
  /** Set if the stack file marks it as offline. */
  offline?: true;
  addresses: string[];
  /** Capacity: the limits in the stack file, or else the hardware. */
  threads?: number;
  memoryMiB?: number;
  /** Memory that the host and all its guests use now. */
  usedMemoryMiB?: number;
}

/** A VM or container that is not a template. */
export interface GuestStatus {
  vmId: number;
  name: string;
  host: string;
  isOff?: true;
  cores?: number;
  memoryMiB?: number;
}

export interface DataCenter {
  hosts: HostStatus[];
  /** The guests that the Proxmox VE credentials can see. */
  guests: GuestStatus[];
  /** Reason why an endpoint was not read. Its hosts are then those of the stack file. */
  problem?: string;
}

interface Resource {
  vmid: number;
  node: string;
  name?: string;
  status?: string;
  template?: 0 | 1;
  maxcpu?: number;
  maxmem?: number;
}

const inMiB = (bytes?: number) => (bytes ? Math.round(bytes / 1024 ** 2) : undefined);

/** @param connect returns the API of a host; its errors and those of the API become the `problem` */
export async function readDataCenter(
  shared: SharedConfig,
  connect: (host?: string) => Promise<Get>,
): Promise<DataCenter> {
  if (!usesProxmox(shared)) return { hosts: [], guests: [] };
  const parts = await Promise.all(hostGroups(shared.proxmox).map(({ hosts }) => readGroup(() => connect(hosts[0]))));
  const problem = parts.flatMap((part) => part.problem ?? []).join("; ");
  return {
    hosts: hostsOf(
      shared,
      parts.flatMap(({ hosts }) => hosts),
    ),
    guests: parts.flatMap(({ guests }) => guests).sort((a, b) => a.vmId - b.vmId),
    ...(problem ? { problem } : {}),
  };
}

async function readGroup(connect: () => Promise<Get>): Promise<Omit<DataCenter, "hosts"> & { hosts: Host[] }> {
  try {
    const get = await connect();
    const [hosts, resources] = await Promise.all([
      get<Host[]>("/nodes"),
      get<Resource[]>("/cluster/resources?type=vm"),
    ]);
    const guests = resources
      .filter(({ template }) => !template)
      .map(({ vmid, name = "", node, status, maxcpu, maxmem }) => ({
        ...{ vmId: vmid, name, host: node, cores: maxcpu, memoryMiB: inMiB(maxmem) },
        ...(status === "stopped" ? { isOff: true as const } : {}),
      }));
    return { hosts, guests };
  } catch (error) {
    return { hosts: [], guests: [], problem: messageOf(error) };
  }
}

function hostsOf({ proxmox }: SharedConfig, found: Host[]): HostStatus[] {
  return Object.entries(proxmox.hosts).map(([name, { addresses, threads, memoryMiB, offline }]) => {
    const host = found.find(({ node }) => node === name);
    return {
      ...{ name, state: host?.status ?? "unknown", addresses },
      ...(offline ? { offline } : {}),
      threads: threads ?? host?.maxcpu,
      memoryMiB: memoryMiB ?? inMiB(host?.maxmem),
      usedMemoryMiB: inMiB(host?.mem),
    };
  });
}
