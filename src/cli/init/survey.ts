/**
 * Reads the hosts, storages, networks and guests of a Proxmox VE endpoint. Missing privileges don't fail these lists.
 * Instead, the API omits the size of a host without `Sys.Audit`, storages without `Datastore.Audit`, bridges without
 * `SDN.Audit`, guests without `VM.Audit` and pools without `Pool.Audit`.
 * Source: github.com/proxmox/pve-manager: PVE/API2/{Nodes,Network,Cluster,Pool}.pm; github.com/proxmox/pve-storage:
 * src/PVE/API2/Storage/Status.pm; github.com/proxmox/pve-cluster: src/PVE/API2/ClusterConfig.pm.
 */

import { isIPv4 } from "node:net";
import { observe } from "../../model/observation.ts";
import { shellWord } from "../../model/shell-word.ts";
import { proxmoxFailedWith } from "../../proxmox/errors.ts";
import { contentTypes } from "../../proxmox/storage-content.ts";
import type { Get } from "../doctor/findings.ts";
import { type FoundNetwork, type Interface, networksOf } from "../doctor/host-networks.ts";
import type { Host } from "../doctor/hosts.ts";
import { Permissions } from "../doctor/missing-privileges.ts";
import type { Session } from "./connect.ts";

export interface FoundStorage {
  name: string;
  content: string[];
  /** Content that the credentials can create. */
  writable: string[];
  isShared: boolean;
  freeGiB: number;
}

export interface FoundHost {
  name: string;
  endpoint: string;
  /** Distinguishes the host from another one with the same name. */
  identity: string;
  threads: number;
  freeMiB: number;
  storages: FoundStorage[];
  /** The one with the default route is first, and those without an address are last. */
  networks: FoundNetwork[];
  nameServers: string[];
}

export interface Survey {
  hosts: FoundHost[];
  /** Hosts that are not online. */
  absent: string[];
  vmIds: number[];
  pools: string[];
  /** Addresses in the configurations of hosts and guests, with their users. Guests that are off answer no probe. */
  addresses: [address: string, user: string][];
  /** The hosts and guests whose addresses could not be read, each with the reason. */
  unread: [user: string, reason: string][];
}

/** @throws Error if the credentials cannot read the hosts */
export async function survey({ endpoint, get, account }: Session): Promise<Survey> {
  const permissions = new Permissions(get, account);
  const all = (await get<(Host & { ssl_fingerprint?: string })[]>("/nodes")).sort((a, b) =>
    a.node.localeCompare(b.node, "en", { numeric: true }),
  );
  const hosts: FoundHost[] = [];
  const addresses: Survey["addresses"] = [];
  for (const { node: name, maxcpu, maxmem = 0, mem = 0, ssl_fingerprint } of all.filter(
    ({ status }) => status === "online",
  )) {
    const interfaces = await get<Interface[]>(`/nodes/${name}/network`);
    const [networks, storages] = [networksOf(interfaces), await readStorages(name, get, permissions)];
    if (!maxcpu || (networks.length === 0 && storages.length === 0)) throw new Error(unreadable(name, account));
    const { dns1, dns2, dns3 } = await get<Record<string, string>>(`/nodes/${name}/dns`);
    // Skip local resolvers and Tailscale's, which only the host itself can reach.
    const nameServers = [dns1, dns2, dns3].flatMap((each = "") =>
      isIPv4(each) && !/^(127\.|169\.254\.|100\.100\.100\.100$)/.test(each) ? each : [],
    );
    // Hosts that use DHCP report no address, and several hosts can have one certificate.
    const identity = [ssl_fingerprint, ...interfaces.flatMap(({ cidr, cidr6 }) => cidr ?? cidr6 ?? []).sort()].join();
    hosts.push({
      name,
      endpoint,
      identity,
      threads: maxcpu,
      freeMiB: (maxmem - mem) / 2 ** 20,
      storages,
      networks,
      nameServers,
    });
    for (const server of nameServers) addresses.push([server, "a DNS server"]);
    for (const { cidr } of interfaces) if (cidr) addresses.push([cidr.replace(/\/.*/, ""), `host ${name}`]);
  }
  if (hosts.length === 0)
    throw new Error(`no host of ${endpoint} sends its status; run \`systemctl restart pvestatd\` there`);
  const absent = all.filter(({ status }) => status !== "online").map(({ node }) => node);
  const unread: Survey["unread"] = [];
  // A Proxmox cluster also lists the addresses of hosts that are off. Both lists need `Sys.Audit` on `/`.
  for (const path of absent.length > 0 ? ["/cluster/status", "/cluster/config/nodes"] : []) {
    const members = await observe(() => get<Record<string, string>[]>(path));
    if (members.isKnown) addresses.push(...members.value.flatMap(memberAddresses));
    else if (unread.length === 0) unread.push([absent.join(", "), members.reason]);
  }
  const guests = await get<{ type: string; vmid: number; node: string }[]>("/cluster/resources?type=vm");
  for (const { type, vmid, node } of guests.filter(({ node }) => !absent.includes(node))) {
    const user = `guest ${vmid} on ${node}`;
    const config = await observe(() => get<object>(`/nodes/${node}/${type}/${vmid}/config`));
    // The guest can have been moved or deleted since the list was read.
    if (!config.isKnown && !proxmoxFailedWith(config.reason, "missing-object")) unread.push([user, config.reason]);
    for (const [key, value] of Object.entries(config.isKnown ? config.value : {})) {
      const [, address] = /(?:^|,)ip=([\d.]+)\//.exec(String(value)) ?? [];
      if (address && /^(ipconfig|net)\d+$/.test(key)) addresses.push([address, user]);
    }
  }
  const pools = (await get<{ poolid: string }[]>("/pools")).map(({ poolid }) => poolid);
  return { hosts, absent, vmIds: guests.map(({ vmid }) => vmid), pools, addresses, unread };
}

function memberAddresses(member: Record<string, string>): Survey["addresses"] {
  return Object.entries(member)
    .filter(([key]) => /^(ip|ring\d_addr)$/.test(key))
    .map(([, address]) => [address, `host ${member.name}`]);
}

function unreadable(host: string, account: string): string {
  const [user = "", token] = account.split("!");
  const who = `--users ${shellWord(user)}${token ? ` --tokens ${shellWord(account)}` : ""}`;
  const cause = token ? " (a token with privilege separation does not have those of its user)" : "";
  return `${account} has no privileges to read host ${host}${cause}; log in as an administrator, or run this on the host: pveum acl modify / ${who} --roles PVEAuditor`;
}

async function readStorages(host: string, get: Get, permissions: Permissions): Promise<FoundStorage[]> {
  type Storage = { storage: string; content: string; enabled?: 0 | 1; active?: 0 | 1; shared?: 0 | 1; avail?: number };
  const privileges = { iso: "Datastore.AllocateTemplate", images: "Datastore.AllocateSpace" };
  const found: FoundStorage[] = [];
  for (const { storage: name, content, enabled, active, shared, avail = 0 } of await get<Storage[]>(
    `/nodes/${host}/storage`,
  )) {
    if (!enabled || !active) continue;
    const missing = await permissions.missing(Object.values(privileges), `/storage/${name}`);
    const writable = Object.entries(privileges).flatMap(([kind, privilege]) =>
      missing.includes(privilege) ? [] : kind,
    );
    found.push({ name, content: contentTypes(content), writable, isShared: shared === 1, freeGiB: avail / 2 ** 30 });
  }
  return found.sort((a, b) => a.name.localeCompare(b.name));
}

export function joined(surveys: Survey[]): Survey {
  return {
    hosts: surveys.flatMap(({ hosts }) => hosts),
    absent: surveys.flatMap(({ absent }) => absent),
    vmIds: surveys.flatMap(({ vmIds }) => vmIds),
    pools: surveys.flatMap(({ pools }) => pools),
    addresses: surveys.flatMap(({ addresses }) => addresses),
    unread: surveys.flatMap(({ unread }) => unread),
  };
}
