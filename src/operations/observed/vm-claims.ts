/**
 * Lists the VMs that a stack expects in Proxmox VE. Each gets a "claim": its name, its VM ID, and the evidence that can
 * prove that the VM at this ID is ours, such as the identity stored in Pulumi's state (`record`). Pure functions.
 */
import type { ClusterConfig } from "../../config/index.ts";
import { macAddress } from "../../model/addressing.ts";
import { settingsIn } from "../../model/api-settings.ts";
import type { Deployed, NodePlan } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import type { StoredResource } from "../../model/stored-resources.ts";
import { chainOf } from "../../model/urn.ts";
import type { VmClaim } from "../../proxmox/vms/vm-ownership.ts";
import { macAddressOf, vmIdOf } from "../../talos/nodes/node-identities.ts";
import { planMembers } from "../../talos/nodes/node-members.ts";
import { overrideKey } from "../../talos/nodes/node-settings.ts";
import { storedCluster } from "./stored-state.ts";

/** The VM that the stack file gives a node. */
export interface WantedVm {
  name: string;
  role: NodePlan["role"];
  /** Its key in `overrides`. */
  key: string;
  vmId: number;
  macAddress: string;
  /** @default none */
  pool?: string;
}

export type PlannedNode = Pick<NodePlan, "name" | "vm" | "macAddress">;

export interface StackClaim extends VmClaim {
  /** Resources in the state that act on this ID: the VM, its firewall and its HA resource. */
  urns: string[];
  /** Whether the VM itself is among them. */
  isStored: boolean;
  /** The planned VM; absent for a template, and for a node that was removed from the stack file. */
  wanted?: WantedVm;
}

type RuleSettings = { list?: string; vmId?: number };

/**
 * Returns the VMs that a stack file defines, even if it cannot be fully planned yet.
 * @param pool the site's Proxmox VE resource pool. @default none
 */
export function wantedVms(
  config: ClusterConfig | undefined,
  stack: string,
  deployed?: Deployed,
  pool?: string,
): WantedVm[] {
  if (!config) return [];
  const { members } = planMembers(config, config.name ?? stack, deployed?.nodes);
  return members
    .filter(({ metal }) => !metal)
    .map((member) => ({
      ...{ name: member.name, role: member.role, key: overrideKey(member) },
      ...{ vmId: vmIdOf(config, member), macAddress: macAddressOf(config, member), pool },
    }));
}

/** Returns the VM ID that a resource of Orrery acts on; undefined for other resources. A refresh does not change it. */
export function vmIdIn({ urn, type, outputs }: Omit<StoredResource, "name">): number | undefined {
  const ofVm: string[] = [types.vm, types.firewallRules, types.firewallOptions];
  const id =
    type === types.haResource ? String(outputs.resourceId).replace("vm:", "") : ofVm.includes(type) && outputs.vmId;
  const isOfOrrery = chainOf(urn).includes(types.talosCluster) || (type === types.vm && isTemplate(urn));
  return (isOfOrrery && Number(id)) || undefined;
}

function isTemplate(urn: string): boolean {
  return chainOf(urn).includes(types.downstreamClusters);
}

/**
 * Returns the claim of a node or a template at an ID.
 * @param plannedMac the node's MAC address in the stack file, if known
 */
export function claimOf(
  deployed: Deployed | undefined,
  vm: { name: string; vmId: number; host?: string },
  plannedMac?: string,
): VmClaim {
  const { name, vmId, host } = vm;
  const node = deployed?.nodes.get(name);
  const record = deployed?.vmRecords?.vms[name];
  const [, template] = node || plannedMac ? [] : (/.-template-(v\d.*)/.exec(name) ?? []);
  if (template) return { name, vmId, host, record, template, ownerTags: ownerTagsOf(deployed) };
  // Older states lack the node's number in its cluster (`suffix`). Their VM IDs are always cluster ID × 1000 + suffix.
  const { clusterId, suffix } = node?.number ?? { clusterId: Math.floor(vmId / 1000), suffix: vmId % 1000 };
  const macAddresses = [plannedMac?.toLowerCase(), record?.macAddress, macAddress(clusterId, suffix)];
  return {
    name,
    vmId,
    host,
    record,
    address: node?.address,
    clusterNames: deployed?.clusterNames.length ? deployed.clusterNames : undefined,
    macAddresses: macAddresses.filter((each) => each !== undefined),
  };
}

/**
 * Returns the Proxmox VE tags that mark this cluster's VM templates. They come from the downstream clusters in the
 * state. If those have none, as when Git manages them, both possible tags count: the plain one and the one with the
 * cluster's ID.
 */
function ownerTagsOf(deployed: Deployed | undefined): string[] {
  const used = [...(deployed?.downstream?.values() ?? [])].flatMap(({ templateTag }) => templateTag ?? []);
  const id = deployed && storedCluster(deployed)?.id;
  return used.length > 0 ? used : ["orrery-template", `orrery-template-${id}`];
}

/** Returns the claim of a planned node; undefined for bare metal. */
export function plannedClaim(
  deployed: Deployed | undefined,
  { name, vm, macAddress: mac }: PlannedNode,
): VmClaim | undefined {
  return vm && claimOf(deployed, { name, vmId: vm.vmId, host: vm.host }, mac);
}

/** Returns the claims of the deployed nodes, including those whose VM a refresh has removed from the state. */
export function nodeClaims(deployed: Deployed, planned: readonly PlannedNode[]): VmClaim[] {
  return [...deployed.nodes].flatMap(([name, { vmId, host, formerVm }]) => {
    const vm = vmId === undefined ? formerVm : { vmId, host };
    const mac = planned.find((node) => node.name === name && node.vm)?.macAddress;
    return vm ? claimOf(deployed, { name, ...vm }, mac) : [];
  });
}

/** Returns a claim for each ID that resources in the state act on, and for each one that a new VM would get. */
export function stackClaims(deployed: Deployed, wanted: readonly WantedVm[]): StackClaim[] {
  const hanging = [...deployed.resources].flatMap((each) => {
    // If a VM also has an administrator's firewall rules, a command resource manages ours, and its settings have the
    // ID.
    const rules = chainOf(each.urn).includes(types.talosCluster) ? settingsIn<RuleSettings>(each.outputs) : undefined;
    const vmId = rules?.vmId ?? vmIdIn(each);
    return vmId === undefined ? [] : { ...each, name: rules?.list ?? each.name, vmId };
  });
  // Also use the stack's outputs, because a refresh that runs the program removes all resources of a lost node.
  const listed = (deployed.outputs?.().nodes ?? []) as { name: string }[];
  const claim = (name: string, vmId: number, resources: typeof hanging): StackClaim => {
    const own = wanted.find((each) => each.name === name);
    const vm = resources.find(({ type }) => type === types.vm);
    const places = [vm, ...resources].map((each) => each?.outputs.nodeName as string | undefined);
    const isNew = resources.length === 0 && !deployed.nodes.has(name) && !listed.some((each) => each.name === name);
    const former = deployed.nodes.get(name)?.formerVm?.host ?? deployed.vmRecords?.vms[name]?.host;
    return {
      ...claimOf(deployed, { name, vmId, host: places.find(Boolean) ?? (isNew ? undefined : former) }, own?.macAddress),
      ...{ urns: resources.map(({ urn }) => urn), isStored: vm !== undefined, wanted: own, plannedId: own?.vmId },
      // A new node must not inherit the record of a removed node with its name, which stays until the next `up`.
      ...(isNew && { isNew, record: undefined }),
    };
  };
  const stored = [...Map.groupBy(hanging, ({ name, vmId }) => `${name} ${vmId}`).values()].flatMap((resources) =>
    resources[0] ? claim(resources[0].name, resources[0].vmId, resources) : [],
  );
  const isClaimed = ({ name, vmId }: WantedVm): boolean =>
    stored.some((each) => each.name === name && (each.isStored || each.vmId === vmId));
  return [...stored, ...wanted.filter((each) => !isClaimed(each)).map(({ name, vmId }) => claim(name, vmId, []))];
}
