/** Detects that the cluster in a stack file already exists, although it is missing from the Pulumi state. */

import type { ClusterFacts, Deployed } from "../../model/facts.ts";
import { type Observation, observe } from "../../model/observation.ts";
import { gapIn, type Inventory, isSameVm, type ListedGuest } from "../../proxmox/vms/vm-inventory.ts";
import { controlPlanesOf } from "../clients/cluster-nodes.ts";

/** The Kubernetes API and Talos' trustd. A machine in maintenance mode runs neither. */
const controlPlanePorts = [6443, 50_001];

export interface Observers {
  isOpen(address: string, port: number): Promise<boolean>;
  /** Undefined if this machine has no credentials for Proxmox VE. */
  inventory: (() => Promise<Inventory>) | undefined;
}

/** Returns a sign of the cluster, or undefined if there is none. It needs no credentials of the cluster. */
export function signOfCluster(
  { name: cluster, nodes }: ClusterFacts,
  stored: Deployed["nodes"],
  { isOpen, inventory }: Observers,
): Promise<Observation<string | undefined>> {
  const unstored = nodes.filter(({ name }) => !stored.has(name));
  return observe(async () => {
    const probes = controlPlanesOf(unstored).flatMap(({ addresses: [address = ""] }) =>
      controlPlanePorts.map(async (port) => (await isOpen(address, port)) && address),
    );
    const answering = (await Promise.all(probes)).find(Boolean);
    if (answering) return `a control plane answers at ${answering}`;
    const vms = unstored.flatMap(({ name, vm }) => (vm ? { name, vmId: vm.vmId } : []));
    if (!inventory || vms.length === 0) return undefined;
    const listed = await inventory();
    // A VM that only resembles the node is enough, because the only effect is that no new cluster secrets are created.
    const resembles = ({ isVm, name, tags }: ListedGuest, node: string) =>
      isVm && ((name ?? node) === node || tags.includes(cluster));
    const found = vms.find((vm) => listed.guests.some((guest) => isSameVm(guest, vm) && resembles(guest, vm.name)));
    if (found) return `the VM of ${found.name} exists`;
    const gap = unstored.map(({ vm }) => vm && gapIn(listed, vm.host)).find(Boolean);
    if (gap) throw new Error(gap);
    return undefined;
  });
}
