/**
 * Clones of templates for Cluster API's Proxmox provider.
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: api/v1alpha2/proxmoxmachine_types.go (templates
 * must have exactly these tags), internal/service/scheduler (selects a host), pkg/scope/machine.go (`HasFailed`),
 * internal/service/vmservice; github.com/proxmox/qemu-server: src/PVE/API2/Qemu.pm (VMs on local storage can only be
 * cloned on the same host; a clone needs `VM.Allocate` on the new ID, or on the pool that the request names).
 */
import { isDeepStrictEqual } from "node:util";
import type { Hypervisor } from "../kubernetes/cluster-api/hypervisor.ts";
import { isRecord, type Properties } from "../protocol/properties.ts";
import type { MachinePower } from "../talos/interface.ts";
import type { WorldRecord } from "../world/state.ts";
import type { DataCenter } from "./datacenter.ts";
import type { VmState } from "./state.ts";
import { detectedHardware, runningMemoryMiB } from "./vm-config.ts";
import { copiedIdentity } from "./vm-identity.ts";

export function proxmoxHypervisor(dataCenter: DataCenter, power?: MachinePower): Hypervisor {
  const { state, world } = dataCenter;
  return {
    clusterKind: "ProxmoxCluster",
    templateKind: "ProxmoxMachineTemplate",

    create({ name, spec, cluster }) {
      const { templateSelector, vmIDRange, memoryMiB } = spec;
      const tags = isRecord(templateSelector) ? (templateSelector.matchTags as string[]) : [];
      const templates = Object.values(state.vms).filter(({ config }) => isTemplate(config, tags));
      const [template] = templates;
      if (!template || templates.length > 1) {
        return { problem: `found ${templates.length} VM templates with tags ${tags.join(", ")}` };
      }
      const range = vmIDRange as { start: number; end: number };
      const vmId = firstFree(dataCenter, range);
      if (vmId === undefined) return { problem: `no VM ID is free in ${range.start} to ${range.end}` };
      const { pool } = spec;
      if (typeof pool === "string" && !state.pools.includes(pool)) return { problem: `pool '${pool}' does not exist` };
      if (pool === undefined && !canCloneOutsidePools(dataCenter)) {
        return { problem: `403 Permission check failed (/vms/${vmId}, VM.Allocate)` };
      }
      const allowed = (spec.allowedNodes ?? cluster.allowedNodes) as string[];
      const silent = silenceOf(dataCenter, [...allowed, template.host]);
      if (silent) return { problem: silent };
      const percent = isRecord(cluster.schedulerHints) ? Number(cluster.schedulerHints.memoryAdjustment) : 100;
      const peerTags = ((spec.tags ?? []) as string[]).slice(0, 3);
      const host = schedule(dataCenter, allowed, Number(memoryMiB), peerTags, percent);
      if (host === undefined) return { problem: `cannot reserve ${memoryMiB} MiB on any host`, isFinal: true };
      if (host !== template.host && !isShared(dataCenter, template)) {
        return { problem: `can't clone VM to node '${host}' (VM uses local storage)` };
      }
      if (host !== template.host && state.storages[String(spec.storage)]?.shared === false) {
        return { problem: `can't clone to non-shared storage '${spec.storage}'` };
      }
      state.vms[vmId] = clone(template, vmId, host, name, spec);
      const firewall = state.firewall[`vm/${template.vmId}`];
      if (firewall) state.firewall[`vm/${vmId}`] = structuredClone(firewall);
      world.record("vm.clone", `vm/${vmId}`, { host, name, template: template.vmId, pool });
      return { id: String(vmId) };
    },

    connect(id, address) {
      const vm = state.vms[id];
      if (vm) vm.config.tags = [...new Set([...(vm.config.tags ?? []), `ip_net0_${address}`])];
      return vm && detectedHardware(dataCenter, Object.assign(vm, { address }));
    },

    hostOf: (id) => state.vms[id]?.host,

    runs: (id) => state.vms[id]?.status === "running",

    remove(id) {
      const vm = state.vms[id];
      if (!vm) return undefined;
      const silent = silenceOf(dataCenter, [vm.host]);
      if (silent) return silent;
      if (vm.config.protection === true) return `can't remove VM ${id} - protection mode enabled`;
      delete state.vms[id];
      delete state.firewall[`vm/${id}`];
      world.record("vm.delete", `vm/${id}`);
      power?.destroyed(`vm/${id}`);
      return undefined;
    },
  };
}

/** The documented token has its privileges on a pool. Clones outside of one show that a token has more. */
function canCloneOutsidePools({ state, world }: DataCenter): boolean {
  const isOutside = ({ kind, details }: WorldRecord) => kind === "vm.clone" && details?.pool === undefined;
  return state.pools.length === 0 || state.clonesAnywhere === true || world.state.records.some(isOutside);
}

function isTemplate(config: Properties, tags: readonly string[]): boolean {
  const own = Array.isArray(config.tags) ? config.tags.map(String) : [];
  return config.template === true && isDeepStrictEqual(own.toSorted(), [...tags].sort());
}

function isShared({ state }: DataCenter, { volumes, config }: VmState): boolean {
  const image = config.cdrom?.fileId.split(":")[0];
  const storages = [...Object.values(volumes).map(({ storage }) => storage), image];
  return storages.every((storage) => state.storages[storage]?.shared ?? true);
}

function firstFree({ state }: DataCenter, { start, end }: { start: number; end: number }): number | undefined {
  for (let vmId = start; vmId <= end; vmId += 1) if (!state.vms[vmId] && !state.containers?.[vmId]) return vmId;
  return undefined;
}

/** The provider asks each host for its status, and gives up at the first error. */
function silenceOf({ state }: DataCenter, hosts: readonly string[]): string | undefined {
  const { offlineHosts = [], hostsWithoutApi = [] } = state;
  const silent = hosts.find((host) => !state.hosts[host] || [...offlineHosts, ...hostsWithoutApi].includes(host));
  return silent && `cannot find node with name ${silent}`;
}

/**
 * Prefers the host with the fewest machines of the same cluster and role. Stopped VMs reserve their memory too.
 * The real provider only counts the VMs that its token can list.
 */
function schedule(
  { state }: DataCenter,
  hosts: readonly string[],
  memoryMiB: number,
  tags: string[],
  percent: number,
): string | undefined {
  const fitting = hosts
    .map((host) => {
      const vms = Object.values(state.vms).filter((vm) => vm.host === host && !vm.config.template);
      const freeMiB = vms.reduce(
        (rest, vm) => rest - runningMemoryMiB(vm),
        ((state.hosts[host]?.memoryMiB ?? 0) * percent) / 100,
      );
      const peers = vms.filter(({ config }) => tags.every((tag) => config.tags?.includes(tag))).length;
      return { host, freeMiB, peers };
    })
    .filter(({ freeMiB }) => freeMiB >= memoryMiB)
    .sort((a, b) => b.freeMiB - a.freeMiB);
  return (fitting.toSorted((a, b) => a.peers - b.peers).find(({ freeMiB }) => freeMiB > memoryMiB) ?? fitting[0])?.host;
}

function clone(template: VmState, vmId: number, host: string, name: string, spec: Record<string, unknown>): VmState {
  const { numCores, memoryMiB, network, tags = [] } = spec;
  const devices = isRecord(network) && Array.isArray(network.networkDevices) ? network.networkDevices : [];
  const config: Properties = {
    ...structuredClone(template.config),
    template: false,
    poolId: spec.pool as string | undefined,
    name,
    // The provider adds its tags to those of the template.
    tags: [...new Set([...(template.config.tags ?? []), ...(tags as string[])])],
    cpu: { ...template.config.cpu, cores: Number(numCores) },
    memory: { dedicated: Number(memoryMiB) },
    networkDevices: devices.filter(isRecord).map(({ bridge, vlan, mtu }, index) => {
      // The provider only keeps a device that matches, and writes none with the flag `firewall`.
      const kept = template.config.networkDevices?.[index];
      const isKept = kept?.bridge === bridge && kept?.mtu === mtu && (vlan === undefined || kept?.vlanId === vlan);
      return { bridge, vlanId: vlan, ...(isKept && kept.firewall ? { firewall: true } : {}) };
    }) as Properties[],
  };
  const identity = copiedIdentity(template);
  return { vmId, host, status: "running", config, volumes: structuredClone(template.volumes), identity };
}
