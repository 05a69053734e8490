/**
 * Refuses changes to settings that would replace or delete the machines of a deployed cluster. One of them is a node's
 * suffix: its number in the cluster, from which its VM ID and addresses follow. Pure functions.
 */

import { downstreamData } from "../../../../addons/plan/lost-volumes.ts";
import { cli } from "../../../../config/command-name.ts";
import { type ClusterConfig, type Problem, problemIf, uniqueByPath } from "../../../../config/index.ts";
import { bridgeOf } from "../../../../model/addressing.ts";
import { describeSetting } from "../../../../model/answers.ts";
import type { AddressPlan, Deployed, DeployedNode, NodePlan } from "../../../../model/facts.ts";
import { familyOf } from "../../../../model/ranges.ts";
import { addAgainHint, removalSteps } from "../../../../model/removal-hints.ts";
import { types } from "../../../../model/resource-types.ts";
import { fullTypeOf, nameOf } from "../../../../model/urn.ts";
import { type Member, planMembers } from "../../../../talos/nodes/node-members.ts";
import { fixedIdentityProblems, numberOf } from "../proxmox/vm-identities.ts";

/** A planned node whose VM ID, address or role differs from the state. */
interface MovedNode {
  node: NodePlan;
  member: Member;
  before: DeployedNode;
}

/** Returns changes that would replace machines of the deployed cluster. Paths are relative to `orrery:cluster`. */
export function fixedSettingProblems(
  deployed: Deployed,
  config: ClusterConfig,
  addresses: AddressPlan,
  nodes: NodePlan[],
): Problem[] {
  const { clusterName } = addresses;
  if (deployed.nodes.size === 0) return [];
  const [nameBefore] = deployed.clusterNames;
  if (nameBefore !== undefined && !deployed.clusterNames.includes(clusterName)) {
    const problem = keeps(
      "name",
      clusterName,
      nameBefore,
      "the names of its nodes and their machines are derived from it",
    );
    return [{ ...problem, hint: `if you have only renamed the stack, set name to ${nameBefore}; ${problem.hint}` }];
  }
  const [address] = [...deployed.nodes.values()].flatMap((node) => node.address ?? []);
  const family = address === undefined ? undefined : familyOf(address);
  if (family && addresses.nodeSubnets[1]?.family === family) {
    const message =
      "cannot change while the cluster is deployed, because etcd and all services have addresses of this family";
    return [
      { path: "network.primaryFamily", value: addresses.nodeSubnets[0]?.family, message, hint: `set it to ${family}` },
    ];
  }
  const members = new Map(
    planMembers(config, clusterName, deployed.nodes).members.map((member) => [member.name, member]),
  );
  const moved = movedNodes(deployed, members, nodes);
  const recorded = [...deployed.nodes.values()].flatMap(({ number, vmId }) => (vmId && number?.clusterId) || []);
  const idBefore = [...recorded, ...moved.map(({ before }) => idOf(before, config))].find(
    (id) => id !== undefined && id !== config.id,
  );
  if (idBefore !== undefined) {
    return [keeps("id", config.id, idBefore, "its VM IDs and addresses are derived from it")];
  }
  const identities = fixedIdentityProblems(deployed, config, nodes);
  const problems = [
    ...networkProblems(deployed, addresses),
    ...identities.values(),
    ...moved.filter(({ node }) => !identities.has(node.name)).flatMap((each) => movedProblem(each) ?? []),
    ...takenAddressProblems(
      deployed,
      members,
      nodes.filter(({ name }) => !identities.has(name)),
    ),
  ];
  return uniqueByPath(problems);
}

function keeps(path: string, value: unknown, before: unknown, reason: string): Problem {
  return {
    path,
    value,
    message: `cannot change while the cluster is deployed, because ${reason}: all machines would be replaced`,
    allowed: String(before),
    hint: "to change it anyway, restore the old value, destroy the cluster, change it, and deploy the cluster again",
  };
}

/** Refuses another bridge or VLAN, because the first node to move would lose its connection to the others. */
function networkProblems(deployed: Deployed, plan: AddressPlan): Problem[] {
  const { vlanId, mode } = plan;
  const { network: before, host } =
    [...deployed.nodes.values()].find(
      ({ network, host }) => network && (network.bridge !== bridgeOf(plan, host) || network.vlanId !== vlanId),
    ) ?? {};
  const bridge = bridgeOf(plan, host);
  return problemIf(before, {
    path: "network",
    value: `${mode}: ${networkName({ bridge, vlanId })}`,
    message:
      "the nodes cannot move to another bridge or VLAN while the cluster is deployed, because they would lose their connections",
    allowed: before && networkName(before),
    hint: `if both are the same network, change the network devices of all VMs in Proxmox VE, run \`${cli("pulumi")} refresh\`, then change this setting; otherwise see docs/networks.md#another-subnet`,
  });
}

function networkName({ bridge, vlanId }: Pick<AddressPlan, "bridge" | "vlanId">): string {
  return vlanId === undefined ? bridge : `${bridge} with VLAN ${vlanId}`;
}

function movedNodes({ nodes }: Deployed, members: ReadonlyMap<string, Member>, planned: NodePlan[]): MovedNode[] {
  return planned.flatMap((node) => {
    const before = nodes.get(node.name);
    const member = members.get(node.name);
    if (!before || !member) return [];
    const hasOtherVm = isOtherMachine(before, node) || hasOtherSuffix(before, node);
    const hasOtherAddress = before.address !== undefined && before.address !== node.addresses[0];
    const hasOtherRole = before.role !== undefined && before.role !== node.role;
    return hasOtherVm || hasOtherAddress || hasOtherRole ? [{ node, member, before }] : [];
  });
}

/** Compares suffixes even if the VM ID stays, because they also determine additional addresses and the node's ASN. */
function hasOtherSuffix({ vmId, number }: DeployedNode, { suffix }: NodePlan): boolean {
  return vmId !== undefined && number !== undefined && number.suffix !== suffix;
}

function isOtherMachine(before: DeployedNode, { vm }: NodePlan): boolean {
  // A node without a VM ID in the state is either bare metal or has lost its VM, so check `isMetal`.
  return before.vmId === undefined ? before.isMetal === true && vm !== undefined : before.vmId !== vm?.vmId;
}

/**
 * Refuses a new node with the address of a node that still runs, because new nodes are created before others are
 * removed. That includes renaming a bare-metal machine, which would change without a drain, so that pods couldn't use
 * the volumes on its disks. A bare-metal control plane node can be renamed, because removing it first would leave an
 * even number of them.
 */
function takenAddressProblems({ nodes }: Deployed, members: ReadonlyMap<string, Member>, planned: NodePlan[]) {
  return planned.flatMap((node): Problem[] => {
    const { name, addresses } = node;
    const isTaken = (owner: DeployedNode) =>
      isOtherMachine(owner, node) || (owner.isMetal && [owner, node].some(({ role }) => role !== "controlplane"));
    const isMoving = (owner?: string) => planned.some((each) => each.name === owner && each.metal);
    const [owner] =
      [...nodes].find(([other, each]) => each.address === addresses[0] && (isTaken(each) || isMoving(other))) ?? [];
    const steps = isMoving(owner)
      ? `first deploy the new address of ${owner}`
      : removalSteps(nodes.get(owner ?? "")?.role, owner);
    return problemIf(owner !== undefined && !nodes.has(name), {
      path: members.get(name)?.path ?? "",
      value: addresses[0],
      message: `${name} would get the address of ${owner}, which still runs`,
      hint: `${steps}, then add ${name}`,
    });
  });
}

/** Returns the cluster ID that a node was deployed with; undefined if its VM ID and address do not show it. */
function idOf(node: DeployedNode, { network }: ClusterConfig): number | undefined {
  const { vmId, address } = node;
  if (vmId !== undefined) return numberOf(node)?.clusterId;
  const derived = network.mode === "external" ? null : address?.match(/^fd00:(\d+)::/);
  return derived ? Number(derived[1]) : undefined;
}

/** Returns undefined if only the address differs. */
function movedProblem({ node, member, before }: MovedNode): Problem | undefined {
  const { name, role, vm, suffix } = node;
  const hint = addAgainHint(before.role ?? role);
  // Refuse another role, because a control plane node would stop its etcd without leaving the etcd cluster.
  if (before.role !== undefined && before.role !== role) {
    const message = `${name} is deployed as a ${before.role} and cannot change its role in one step`;
    return { path: member.path.replace(/suffix$/, "role"), value: role, message, allowed: before.role, hint };
  }
  // Refuse a switch between VM and bare metal: a bare-metal machine would keep running with the VM's address.
  if (isOtherMachine(before, node) && (before.vmId === undefined || !vm)) {
    const [old, next] = vm ? ["a bare-metal machine", "a VM"] : [`VM ${before.vmId}`, "a bare-metal machine"];
    return { path: member.path, message: `${name} is deployed as ${old} and cannot become ${next} in one step`, hint };
  }
  if (before.vmId !== undefined && (before.vmId !== vm?.vmId || hasOtherSuffix(before, node))) {
    // Derive the pool's first suffix from the number after the pool's name: 3 for `lunawk03`.
    const first =
      suffix -
      Number(name.slice(name.lastIndexOf(member.pool, name.length - 2 - member.pool.length) + member.pool.length)) +
      1;
    return {
      path: `workers.${member.pool}.firstSuffix`,
      value: first,
      message: `cannot change while the pool has nodes, because VM IDs and addresses are derived from it: ${name} would be replaced`,
      allowed: String(first + (numberOf(before)?.suffix ?? suffix) - suffix),
      hint: "to use other suffixes, add a pool with another name, deploy it, then remove this one",
    };
  }
  return undefined;
}

export function removedClusterProblems({ urns }: Deployed, config: ClusterConfig): Problem[] {
  const kept = Object.keys(config.downstream?.clusters ?? {});
  // Matches the URN of a downstream cluster's `Cluster` or `TenantCluster` object, and captures the cluster's name.
  const resource = /DownstreamClusters\$kubernetes:[^:]+:(?:Tenant)?Cluster::.+?-(?:tenant)?cluster-(.+)$/;
  return [...new Set(urns.flatMap((urn) => resource.exec(urn)?.[1] ?? []))]
    .filter((name) => !kept.includes(name) && !config.allowDataLoss.includes(downstreamData(name)))
    .map((name) => ({
      path: `downstream.clusters.${name}`,
      message: "cannot be removed while the cluster runs, because all its machines and their data would be deleted",
      hint: `add it again, or delete the cluster permanently with \`allowDataLoss: [${downstreamData(name)}]\``,
    }));
}

/**
 * Refuses to remove the router of running machines, unless `allowDataLoss` confirms that another one has taken over.
 */
export function removedRouterProblems(
  { urns }: Deployed,
  { network, downstream, allowDataLoss }: ClusterConfig,
  name: string,
): Problem[] {
  const isDeployed = (router: string) =>
    urns.some((urn) => fullTypeOf(urn) === types.remoteCommand && nameOf(urn) === `${name}-${router}`);
  const hasDownstream = Object.keys(downstream?.clusters ?? {}).length > 0;
  const removed = [
    ...(network.mode !== "external" && !network.router && isDeployed("router") ? ["network.router"] : []),
    ...(hasDownstream && !downstream?.network.router && isDeployed("downstream-router")
      ? ["downstream.network.router"]
      : []),
  ];
  return removed.flatMap((path) =>
    problemIf(!allowDataLoss.includes(path), {
      path,
      message:
        "was removed, so `up` would delete its configuration from the router, and running machines would lose their connections",
      hint: `add it again, or set \`allowDataLoss: [${path}]\` if another router has taken over`,
    }),
  );
}

/** Warns if control planes stop accepting ordinary pods, because the cluster had no workers. */
export function schedulingWarnings({ nodes: before }: Deployed, { machine }: ClusterConfig, nodes: NodePlan[]) {
  const hadNone = before.size > 0 && [...before.values()].every(({ role }) => role === "controlplane");
  if (!hadNone || machine.scheduleOnControlPlanes !== undefined || !nodes.some(({ role }) => role === "worker"))
    return [];
  return [
    "the cluster gets its first workers, so its control plane nodes no longer accept ordinary pods; those with volumes on a control plane " +
      `could not start again: set ${describeSetting("machine.scheduleOnControlPlanes", true)} to keep them there`,
  ];
}
