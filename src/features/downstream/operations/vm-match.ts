/**
 * Compares the machines that Cluster API knows with the VMs that exist. The provider deletes a VM by its ID and does not
 * check the name, so a machine that no longer exists endangers the VM that has its ID now.
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: internal/service/vmservice/delete.go, find.go (a VM
 * has the name of its ProxmoxMachine); github.com/proxmox/pve-manager: PVE/API2/Cluster.pm (`resources` omits guests
 * without `VM.Audit`).
 */

import { defaultPool, groupName, tagPrefixes } from "../../../model/machine-groups.ts";
import type { MachineObject } from "../../../operations/clients/custom-objects.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { type Kubectl, listObjects } from "../../../operations/clients/kubectl.ts";
import type { NamespacedObject } from "../../../operations/clients/objects.ts";
import { type Client, clientOf } from "../../../proxmox/group-access.ts";
import { hiddenGuestReason } from "../../../proxmox/vms/vm-id-status.ts";
import { readInventory } from "../../../proxmox/vms/vm-inventory.ts";
import { roleHint } from "../../hosts/operations/vm-privileges.ts";
import { downstreamRoleOf } from "./vm-roles.ts";

export const proxmoxTypes = {
  cluster: "proxmoxclusters.infrastructure.cluster.x-k8s.io",
  machine: "proxmoxmachines.infrastructure.cluster.x-k8s.io",
  template: "proxmoxmachinetemplates.infrastructure.cluster.x-k8s.io",
} as const;

type VmObject = NamespacedObject & { spec: { virtualMachineID?: number }; status?: { addresses?: object[] } };
type TemplateObject = { spec: { template: { spec: { vmIDRange?: { start: number; end: number } } } } };
export type ProxmoxClusterObject = {
  spec: { allowedNodes?: string[]; ipv4Config: { prefix: number; gateway?: string } };
};

interface UnknownVm {
  name: string;
  vmId: number;
  host: string;
  isRunning: boolean;
  /** @default the provider has not finished it, and it has never started */
  setup?: { controlPlane: boolean; group: string; address: string };
}

export interface VmMatch {
  matched: MachineObject[];
  /** Machines without a complete VM of their name and ID. */
  stale: MachineObject[];
  /** VMs of the cluster without such a machine. */
  unknown: UnknownVm[];
}

/** @throws Error unless all VMs that the cluster can have are known */
export async function matchVms(kubectl: Kubectl, cluster: string, proxmox: Client): Promise<VmMatch> {
  const list = <T>(type: string): Promise<T[]> => listObjects<T>(kubectl, type, "--namespace", cluster);
  const [machines, objects, templates, [infrastructure]] = await Promise.all([
    list<MachineObject>(resourceTypes.machine),
    list<VmObject>(proxmoxTypes.machine),
    list<TemplateObject>(proxmoxTypes.template),
    list<ProxmoxClusterObject>(proxmoxTypes.cluster),
  ]);
  const [range] = templates.flatMap(({ spec }) => spec.template.spec.vmIDRange ?? []).sort((a, b) => b.end - a.end);
  if (!range) throw new Error(`the downstream cluster ${cluster} has no template with a range of VM IDs`);
  const api = clientOf(proxmox, infrastructure?.spec.allowedNodes?.[0]);
  const { guests } = await readInventory(api);
  const inRange = guests.filter(({ vmId }) => vmId >= range.start && vmId <= range.end);
  for (let vmId = range.start; vmId <= range.end; vmId += 1) {
    const guest = inRange.find((each) => each.vmId === vmId);
    if (guest && !guest.name) throw new Error(`host ${guest.host} does not report the name of VM ${vmId}`);
    if (guest) continue;
    const reason = await hiddenGuestReason(api, vmId);
    if (reason !== undefined) throw new Error(`VM ${vmId} is not listed, but may exist: ${reason}; ${roleHint}`);
  }
  const vmOf = ({ spec }: MachineObject) => {
    const object = objects.find(({ metadata }) => metadata.name === spec.infrastructureRef?.name);
    if (!object?.status?.addresses?.length) return undefined;
    return inRange.find(({ vmId, name }) => vmId === object.spec.virtualMachineID && name === object.metadata.name);
  };
  const known = machines.map(vmOf);
  const unknown = inRange.flatMap((vm): UnknownVm[] => {
    const { name = "", vmId, host, status, tags } = vm;
    if (known.includes(vm) || !["control-plane", "workers"].some((role) => name.startsWith(`${cluster}-${role}-`)))
      return [];
    const role = downstreamRoleOf(vm);
    const [address] = tags.flatMap((tag) => /^ip_net0_(.+)/.exec(tag)?.[1] ?? []);
    const pool = tags.find((tag) => tag.startsWith(tagPrefixes.pool))?.slice(tagPrefixes.pool.length) ?? defaultPool;
    const group = `${cluster}-${role === "worker" ? groupName(pool) : "control-plane"}`;
    const setup = role && address ? { controlPlane: role === "controlplane", group, address } : undefined;
    return [{ name, vmId, host, isRunning: status === "running", setup }];
  });
  return { matched: machines.filter(vmOf), stale: machines.filter((machine) => !vmOf(machine)), unknown };
}

export function isControlPlane({ metadata }: MachineObject): boolean {
  return "cluster.x-k8s.io/control-plane" in (metadata.labels ?? {});
}

/** Lists the machines without a VM and the VMs without a machine; undefined if all match. */
export function describeMismatch({ stale, unknown }: VmMatch): string | undefined {
  const parts = [
    ...(stale.length > 0 ? [`machines without a VM: ${stale.map(({ metadata }) => metadata.name).join(", ")}`] : []),
    ...(unknown.length > 0 ? [`VMs without a machine: ${unknown.map(({ name }) => name).join(", ")}`] : []),
  ];
  return parts.join("; ") || undefined;
}
