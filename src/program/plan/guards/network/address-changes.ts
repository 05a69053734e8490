/** Checks which addresses of a deployed cluster can change in one `up`. Pure functions. */
import { type ClusterConfig, type Problem, problemIf } from "../../../../config/index.ts";
import { hostOfEndpoint } from "../../../../model/endpoint.ts";
import type { AddressPlan, ClusterFacts, NodePlan } from "../../../../model/facts.ts";
import type { MaybeObserved, ObservedNode } from "../../../../model/observed.ts";
import { contains, parseRange } from "../../../../model/ranges.ts";
import { addAgainHint } from "../../../../model/removal-hints.ts";
import { stackPatches } from "../../../../talos/config/patches/stack-patches.ts";
import { overrideKey } from "../../../../talos/nodes/node-settings.ts";

interface Move {
  node: NodePlan;
  from: string;
  to: string;
}

/** Returns the problems of changed addresses of nodes, and of a changed endpoint. */
export function addressChangeProblems(deployed: MaybeObserved, config: ClusterConfig, facts: ClusterFacts): Problem[] {
  const { addresses, nodes, release } = facts;
  const moves = movesOf(deployed, nodes);
  const stranded = [...deployed.nodes].flatMap(([name, node]) =>
    node.address &&
    isRunningAt(
      node,
      nodes.find((each) => each.name === name),
    ) &&
    !subnetWith(addresses, node.address)
      ? { name, ...node }
      : [],
  );
  const isRenumbered = [...deployed.nodes.values()].some(
    ({ role, address }) => role !== "worker" && address && !subnetWith(addresses, address),
  );
  if (isRenumbered) return problemIf(stranded.length > 0, subnetProblem(addresses, stranded));
  const isUpgrade = (["talos", "kubernetes", "cilium"] as const).some(
    (part) => (deployed.release?.[part] ?? release[part]) !== release[part],
  );
  const isNewEndpoint = hasNewEndpoint(deployed, addresses);
  return [
    ...unfinishedProblems(deployed, nodes),
    ...moves.flatMap((move) => moveProblem(move, deployed, config, addresses) ?? []),
    ...lostEndpointProblems(deployed, facts),
    ...vipProblems(deployed, config, facts),
    ...nodes.flatMap((node) => bootAddressProblems(node, deployed, config)),
    ...problemIf(isUpgrade && (isNewEndpoint || moves.length > 0), {
      path: "release",
      value: config.release,
      message: `cannot get other versions in the same run that changes ${isNewEndpoint ? "the endpoint" : "the address of a node"}`,
      hint: "revert one of the two changes, deploy the cluster, then make it again",
    }),
  ];
}

/** Returns warnings about the nodes that move to another address, and about a new endpoint. */
export function addressChangeWarnings(deployed: MaybeObserved, { addresses, nodes }: ClusterFacts): string[] {
  const moves = movesOf(deployed, nodes).map(
    ({ node, from, to }) => `${node.name} moves from ${from} to ${to}, with a drain and a reboot`,
  );
  const endpoint =
    `the endpoint changes from ${deployed.endpoint} to ${addresses.endpoint}: the API servers restart one at a time, ` +
    "tokens stay valid, and copies of the kubeconfig need the new endpoint";
  return hasNewEndpoint(deployed, addresses) ? [...moves, endpoint] : moves;
}

function hasNewEndpoint({ endpoint }: MaybeObserved, plan: AddressPlan): boolean {
  return endpoint !== undefined && endpoint !== plan.endpoint;
}

function movesOf(deployed: MaybeObserved, nodes: readonly NodePlan[]): Move[] {
  return nodes.flatMap((node) => {
    const before = deployed.nodes.get(node.name);
    const [from, to] = [before?.address, node.addresses[0]];
    return before && from && to && from !== to && isRunningAt(before, node) ? { node, from, to } : [];
  });
}

/**
 * Returns whether a node still runs at its address in the state. It doesn't if the machine was reset, or its VM was
 * deleted or recreated.
 */
function isRunningAt({ vmId, isMetal, isReset, bootAddresses = [] }: ObservedNode, planned?: NodePlan): boolean {
  if (vmId === undefined) return isMetal !== false && !isReset;
  return !bootAddresses.includes(planned?.addresses[0] ?? "");
}

export function subnetWith({ nodeSubnets, otherSubnets = [] }: AddressPlan, address: string): string | undefined {
  return [...nodeSubnets, ...otherSubnets].find(({ cidr }) => contains(parseRange(cidr), parseRange(address)))?.cidr;
}

function subnetProblem({ mode, nodeSubnets }: AddressPlan, [first]: { name: string; address?: string }[]): Problem {
  return {
    path: mode === "external" ? "network.nodeSubnets" : "network.mode",
    value: mode === "external" ? nodeSubnets[0]?.cidr : mode,
    message: `a running cluster cannot move to another subnet, and ${first?.name} still has the address ${first?.address}`,
    hint: "restore the previous network, then move the cluster with a snapshot and its keys: docs/networks.md#another-subnet",
  };
}

/**
 * Refuses to revert an address change that an interrupted run has already made. Pulumi would see no change, and the
 * node's real address would no longer be stored anywhere.
 */
function unfinishedProblems(deployed: MaybeObserved, nodes: readonly NodePlan[]): Problem[] {
  return [...deployed.nodes].flatMap(([name, { hasMoved, nextAddress }]) =>
    problemIf(hasMoved && nodes.find((node) => node.name === name)?.addresses[0] !== nextAddress, {
      path: "metal",
      message: `an interrupted run has already moved ${name} to ${nextAddress}`,
      hint: "deploy the cluster with that address first",
    }),
  );
}

function moveProblem(
  move: Move,
  deployed: MaybeObserved,
  config: ClusterConfig,
  plan: AddressPlan,
): Problem | undefined {
  const { node, from, to } = move;
  const { name, role } = node;
  const index = config.metal.findIndex(({ suffix }) => suffix === node.suffix);
  const path = node.vm ? `overrides.${overrideKey(node)}.addresses` : `metal[${index}].addresses`;
  const because = (reason: string, hint: string): Problem => {
    return { path, value: to, message: `the address of ${name} cannot change ${reason}`, allowed: from, hint };
  };
  if (node.vm) return because("in place, because its VM also has the old one from cloud-init", addAgainHint(role));
  if (subnetWith(plan, from) !== subnetWith(plan, to)) return because("to another subnet", addAgainHint(role));
  const owner = ownerOf(deployed, to);
  if (owner) return because(`to that of ${owner}`, `first move or remove ${owner}, and deploy the cluster`);
  if (deployed.endpoint && hostOfEndpoint(deployed.endpoint) === from) {
    return because("while it is the endpoint", "first set network.vip to a free address, and deploy the cluster");
  }
  if (hasNewEndpoint(deployed, plan)) {
    return because("together with the endpoint", "first deploy the new endpoint, then change the address");
  }
  const patches = linkPatchesOf(config, node);
  if (patches?.includes(`"${from}/`)) {
    return because("while one of its patches has the old one", `replace ${from} with ${to} in that patch too`);
  }
  if (patches && !patches.includes(`"${to}/`) && !node.metal?.dhcp && !/"dhcp":true|"DHCPv[46]Config"/.test(patches)) {
    return because("while its patches lack the new one", `set ${to} in the patch that configures its link`);
  }
  return undefined;
}

/**
 * Refuses a `maintenanceAddress` that a running node has, because Pulumi's Talos provider would send that node the new
 * node's configuration.
 */
function bootAddressProblems(
  { name, metal, suffix, addresses }: NodePlan,
  deployed: MaybeObserved,
  config: ClusterConfig,
): Problem[] {
  if (!metal || deployed.nodes.has(name) || addresses.includes(metal.maintenanceAddress)) return [];
  const owner = ownerOf(deployed, metal.maintenanceAddress);
  return problemIf(owner, {
    path: `metal[${config.metal.findIndex((each) => each.suffix === suffix)}].maintenanceAddress`,
    value: metal.maintenanceAddress,
    message: `is still the address of ${owner}`,
    hint: `boot the machine of ${name} with a free address, and set that one`,
  });
}

function lostEndpointProblems(
  deployed: MaybeObserved,
  { addresses: { endpoint, hasNoVip }, nodes }: ClusterFacts,
): Problem[] {
  const host = hostOfEndpoint(endpoint);
  const owner = ownerOf(deployed, host);
  return problemIf(
    hasNoVip && owner && !nodes.some(({ name, addresses }) => name === owner || addresses.includes(host)),
    {
      path: "network.endpoint",
      value: endpoint,
      message: `is the address of ${owner}, which would leave the cluster`,
      hint: `keep ${owner} until you have deployed another endpoint: docs/networks.md#the-endpoint`,
    },
  );
}

function vipProblems(deployed: MaybeObserved, config: ClusterConfig, { addresses, nodes }: ClusterFacts): Problem[] {
  const { vip, hasNoVip } = addresses;
  const isVirtual = !hasNoVip && !nodes.some((node) => node.addresses.includes(vip));
  const owner = isVirtual && ownerOf(deployed, vip);
  const at = { path: "network.vip", value: vip };
  // Check this even if the endpoint stays the same: if it is a DNS name, the VIP can change without it.
  const taken = problemIf(owner, { ...at, message: `is still the address of ${owner}`, allowed: "a free address" });
  if (!hasNewEndpoint(deployed, addresses)) return taken;
  const old = hostOfEndpoint(deployed.endpoint ?? "");
  const heir = nodes.find((node) => node.addresses.includes(old) && !deployed.nodes.has(node.name));
  const unpatched = nodes.find(
    (node) => isVirtual && node.role === "controlplane" && linkPatchesOf(config, node)?.includes(`"${vip}"`) === false,
  );
  const first = nodes.find(({ role }) => role === "controlplane");
  return [
    ...problemIf(first && !deployed.nodes.has(first.name), {
      ...at,
      message: `${first?.name} would join through a new endpoint that no running control plane has`,
      hint: "with the previous control plane nodes, set network.vip to a free address and deploy the cluster first",
    }),
    ...taken,
    ...problemIf(heir, {
      ...at,
      message: `${heir?.name} would get the address ${old}, which is still the endpoint`,
      hint: `first deploy the new endpoint, then add ${heir?.name}`,
    }),
    ...problemIf(unpatched, {
      ...at,
      message: `is missing from the patches that configure the links of ${unpatched?.name}`,
      hint: "set it as the VIP in these patches too",
    }),
  ];
}

function ownerOf({ nodes }: MaybeObserved, address: string): string | undefined {
  return [...nodes].find(([, node]) => node.address === address)?.[0];
}

/** Returns the patches of a node as JSON; undefined if Orrery configures its link. */
function linkPatchesOf(config: ClusterConfig, node: NodePlan): string | undefined {
  return node.isKept || node.settings.ownLinks ? JSON.stringify(stackPatches(config, node)) : undefined;
}
