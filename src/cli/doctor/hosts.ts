/**
 * Compares hosts, storages and bridges with the stack files. The API omits storages and bridges that the credentials
 * have no privileges for.
 * Sources: github.com/proxmox/pve-manager: PVE/API2/Nodes.pm, Network.pm and Pool.pm (`index`);
 * github.com/proxmox/pve-storage: src/PVE/API2/Storage/Status.pm (`index`).
 */

import { needsRealCluster } from "../../config/command-name.ts";
import { suggestion } from "../../config/index.ts";
import { imageStorageOf } from "../../config/shared.ts";
import { bridgeOf } from "../../model/addressing.ts";
import { observe } from "../../model/observation.ts";
import { hasStatus } from "../../model/request-error.ts";
import { proxmoxFailedWith } from "../../proxmox/errors.ts";
import { contentTypes } from "../../proxmox/storage-content.ts";
import { mtuOf } from "../../proxmox/vms/vm-changes.ts";
import { checkFeatures, otherVmsOf } from "./doctor.ts";
import { cannotCheck, type Diagnosis, error, type Get, type Planned, type PlannedVm, warning } from "./findings.ts";
import { checkVlan, type Interface, networksOf, type VmLink } from "./host-networks.ts";
import { inStep } from "./steps.ts";

export interface Host {
  node: string;
  status: "online" | "offline" | "unknown";
  /** Threads. Absent without `Sys.Audit`, like the memory. */
  maxcpu?: number;
  maxmem?: number;
  mem?: number;
}

interface Storage {
  storage: string;
  type?: string;
  content: string;
  enabled?: 0 | 1;
  active?: 0 | 1;
  shared?: 0 | 1;
  avail?: number;
}

interface Bridge extends Interface {
  bridge_vids?: string;
}

const gib = 1024 ** 3;
const sum = (numbers: number[]) => numbers.reduce((total, each) => total + each, 0);

function correct(key: string, name: string, existing: string[]): string {
  return `correct ${key} (${suggestion(name, existing) ?? `found: ${existing.join(", ") || "none"}`})`;
}

/** @param added VMs that do not exist yet */
export function checkHosts({ files }: Planned, hosts: Host[], added: PlannedVm[]): Diagnosis[] {
  const names = hosts.map(({ node }) => node).sort();
  return Object.keys(files.shared.proxmox.hosts).flatMap((name): Diagnosis | Diagnosis[] => {
    if (files.shared.proxmox.hosts[name]?.offline) return [];
    const host = hosts.find(({ node }) => node === name);
    if (!host) return error(`host ${name} does not exist`, correct("proxmox.hosts in Pulumi.shared.yaml", name, names));
    if (host.status === "unknown") {
      const message = `host ${name} sends no status, so its storages, bridges and VMs cannot be checked`;
      return error(message, `run \`systemctl restart pvestatd\` on ${name}`);
    }
    if (host.status !== "online") {
      return error(`host ${name} is not online`, "start it, or remove it from proxmox.hosts in Pulumi.shared.yaml");
    }
    const { maxcpu = Infinity, maxmem = Infinity, mem = 0 } = host;
    const vms = added.filter((vm) => vm.host === name);
    // Source: github.com/proxmox/qemu-server, src/PVE/QemuServer.pm: "MAX n vcpus allowed per VM on this node".
    const findings = vms
      .filter(({ cores }) => cores > maxcpu)
      .map(({ node, cores }) =>
        error(`${node.name} has ${cores} cores, but ${name} has ${maxcpu} threads`, `set cores to ${maxcpu} or less`),
      );
    const [needed, free] = [sum(vms.map(({ memoryMiB }) => memoryMiB)), Math.floor((maxmem - mem) / 1024 ** 2)];
    if (needed <= free) return findings;
    const message = `new VMs on ${name} have ${needed} MiB of memory, but ${free} MiB are free`;
    return [...findings, warning(message, "lower memoryMiB, or place nodes on other hosts")];
  });
}

export function poolsOf({ files, plans }: Planned): string[] {
  const others = Object.values(plans)
    .flatMap(otherVmsOf)
    .flatMap(({ pools }) => pools);
  return [...new Set([files.shared.proxmox.pool, ...others].filter((pool) => pool !== undefined))];
}

export async function checkPools(planned: Planned, get: Get): Promise<Diagnosis[]> {
  return (await Promise.all(poolsOf(planned).map((pool) => checkPool(pool, get)))).flat();
}

async function checkPool(pool: string, get: Get): Promise<Diagnosis[]> {
  const found = await observe(() => get(`/pools?${new URLSearchParams({ poolid: pool })}`));
  // The token needs no `Pool.Audit` on every pool, and the check of the privileges reports where it does.
  if (found.isKnown || hasStatus(found.cause, 403)) return [];
  if (!proxmoxFailedWith(found.reason, "missing-object"))
    return [cannotCheck(`whether the resource pool ${pool} exists`, found)];
  return [inStep("tokens", error(`resource pool ${pool} does not exist`, needsRealCluster(`pveum pool add ${pool}`)))];
}

/** @param online hosts of the stack file that answer */
export async function checkStorages(planned: Planned, get: Get, online: string[], added: PlannedVm[]) {
  const { files } = planned;
  const { hosts, storages } = files.shared.proxmox;
  const ofHost = async (host: string): Promise<Diagnosis[]> => {
    const found = await get<Storage[]>(`/nodes/${host}/storage`);
    const names = found.map(({ storage }) => storage).sort();
    const disks = added.filter((vm) => vm.host === host).flatMap((vm) => vm.disks);
    const uses = [
      { name: imageStorageOf(files.shared.proxmox, host), content: "iso" },
      ...disks.map(({ storage }) => ({ name: storage, content: "images" })),
    ];
    const findings = uses.flatMap(({ name, content }): Diagnosis | [] => {
      const storage = found.find((each) => each.storage === name);
      if (!storage) {
        const fix = correct("proxmox.storages in Pulumi.shared.yaml", name, names);
        return error(`storage ${name} does not exist, or the credentials have no privileges for it`, fix);
      }
      if (!storage.enabled || !storage.active) {
        const state = storage.enabled ? "not available" : "disabled";
        return error(
          `storage ${name} is ${state} on ${host}`,
          `enable it there; \`${needsRealCluster("pvesm status")}\` on ${host} shows it`,
        );
      }
      if (!contentTypes(storage.content).includes(content)) {
        const fix = needsRealCluster(
          `pvesm set ${name} --content ${[storage.content, content].filter(Boolean).join(",")}`,
        );
        return error(`storage ${name} does not accept the content ${content}`, fix);
      }
      const isShared = storage.shared === 1;
      if (isShared !== storages[name]?.shared && Object.keys(hosts).length > 1) {
        return (content === "iso" ? error : warning)(
          `storage ${name} is ${isShared ? "" : "not "}shared, unlike in the stack file`,
          `set proxmox.storages.${name}.shared to ${isShared} in Pulumi.shared.yaml`,
        );
      }
      const stored = isShared ? added.flatMap((vm) => vm.disks) : disks;
      const needed = sum(stored.filter((disk) => disk.storage === name).map(({ sizeGiB }) => sizeGiB));
      const free = Math.floor((storage.avail ?? Infinity) / gib);
      if (needed <= free) return [];
      return warning(
        `new disks on storage ${name}${isShared ? "" : ` of ${host}`} have ${needed} GiB, but ${free} GiB are free`,
        "use smaller disks or another storage, unless this one allocates space on demand",
      );
    });
    return [...findings, ...(await checkFeatures((part) => part.checkStorages?.(planned, get, host, found)))];
  };
  return (await Promise.all(online.map(ofHost))).flat();
}

export async function checkBridges(
  { plans, files }: Planned,
  get: Get,
  online: string[],
  vms: PlannedVm[],
  added: PlannedVm[],
): Promise<Diagnosis[]> {
  const ofHost = async (host: string): Promise<Diagnosis[]> => {
    const cards: (VmLink & { mtu?: number })[] = vms
      .filter((vm) => vm.host === host)
      .flatMap(({ node, plan: { facts } }) => [
        // The cluster's stack creates its VNet.
        ...(facts.addresses.sdn ? [] : [{ ...facts.addresses, bridge: bridgeOf(facts.addresses, host) }]),
        ...(node.settings.networkDevices ?? []),
      ]);
    for (const { link, hosts } of Object.values(plans).flatMap(otherVmsOf))
      if (link && hosts.includes(host)) cards.push(link);
    if (cards.length === 0) return [];
    const own = files.shared.proxmox.hosts[host];
    const setting = `bridge in the cluster's stack file${own?.endpoint || own?.bridge ? `, or proxmox.hosts.${host}.bridge` : ""}`;
    // Only the second request lists SDN VNets, and only the first lists the ports of bridges.
    const [interfaces, bridges] = await Promise.all([
      get<Bridge[]>(`/nodes/${host}/network`),
      get<Bridge[]>(`/nodes/${host}/network?type=any_bridge`),
    ]);
    const isNew = vms.every((vm) => vm.host !== host || added.includes(vm));
    const ofVlans = cards
      .flatMap((card) => checkVlan(host, networksOf(interfaces), card))
      .map((finding) => (isNew ? finding : warning(finding.message, finding.fix)));
    const ofBridges = cards.flatMap(({ bridge: name, vlanId, mtu = 0 }): Diagnosis | [] => {
      const bridge = bridges.find(({ iface }) => iface === name);
      if (!bridge) {
        const fix = correct(setting, name, bridges.map(({ iface }) => iface).sort());
        return error(`bridge ${name} does not exist on ${host}, or the credentials have no privileges for it`, fix);
      }
      if (!bridge.active) return error(`bridge ${name} is not active on ${host}`, `run \`ifreload -a\` on ${host}`);
      if (vlanId !== undefined && bridge.bridge_vlan_aware && !hasVlan(vlanId, bridge.bridge_vids)) {
        const fix = `add ${vlanId} to bridge-vids of ${name} in /etc/network/interfaces on ${host}`;
        return error(`bridge ${name} on ${host} does not forward VLAN ${vlanId}`, fix);
      }
      const limit = mtuOf(name, interfaces);
      if (mtu <= limit) return [];
      const fix = `set mtu to ${limit} in the cluster's stack file, or raise that of the bridge`;
      return error(`bridge ${name} on ${host} has an MTU of ${limit}, but VMs have ${mtu}`, fix);
    });
    return [...ofBridges, ...ofVlans];
  };
  return (await Promise.all(online.map(ofHost))).flat();
}

/** @param list such as `2-100 200` */
function hasVlan(vlanId: number, list = "2-4094"): boolean {
  return list.split(/[\s,;]+/).some((range) => {
    const [first = 0, last = first] = range.split("-").map(Number);
    return first <= vlanId && vlanId <= last;
  });
}
