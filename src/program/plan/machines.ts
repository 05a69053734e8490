/** First step of a plan: the addresses and nodes of a cluster, and their conflicts with what exists. */

import { type ClusterConfig, unknownName } from "../../config/index.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import type { AddressPlan, NodePlan } from "../../model/facts.ts";
import { contains, parseRange } from "../../model/ranges.ts";
import { planNodes } from "../../talos/nodes/node-plan.ts";
import { addonStorageProblems } from "./addon-storages.ts";
import { collisionProblems } from "./collisions.ts";
import type { Draft } from "./draft.ts";
import { networkPluginProblems } from "./guards/network/cni-change.ts";
import { importedDeviceProblems } from "./guards/proxmox/imported-devices.ts";
import { heldDeviceProblems } from "./guards/proxmox/pci-devices-in-use.ts";
import { moveProblems } from "./guards/proxmox/standalone-hosts.ts";
import { takenVmProblems } from "./guards/proxmox/vm-id-conflicts.ts";
import {
  fixedSettingProblems,
  removedClusterProblems,
  removedRouterProblems,
} from "./guards/settings/immutable-settings.ts";
import { fixedDiskProblems, takenDiskProblems } from "./guards/storage/disk-changes.ts";
import { versionProblems } from "./guards/upgrades/version-changes.ts";
import { memoryProblems } from "./host-capacity.ts";
import { planAddresses } from "./network/addresses.ts";
import { planningSteps } from "./planning.ts";
import { releaseNameProblems } from "./release-name.ts";

export interface Machines {
  addresses: AddressPlan;
  nodes: NodePlan[];
  /** Problems of the address plan. Later steps skip the checks that would only report their effects. */
  addressProblems: Problem[];
  /** Whether the stack file changes a setting that deployed machines must keep, such as the cluster's ID. */
  changesFixedSettings: boolean;
}

export function planMachines(draft: Draft): Machines {
  const { stack, site, config, shared, guards } = draft;
  const { deployed, published, guests, groups, isHeld } = draft.existing;
  const { plan: addresses, problems: addressProblems } = planAddresses(config, shared, stack);
  const { nodes, problems: nodeProblems } = planNodes(config, shared, addresses, deployed?.nodes);
  const fixed = deployed ? guards.by("fixed-settings", fixedSettingProblems(deployed, config, addresses, nodes)) : [];
  const moves = deployed ? guards.by("fixed-settings", moveProblems(nodes, shared.proxmox, deployed, groups)) : [];
  const newStack = deployed?.nodes.size === 0 && !deployed.isRebuilt && !config.kept ? stack : undefined;
  const keepsItsId = deployed !== undefined && deployed.nodes.size > 0 && fixed.length === 0;
  const wanted = isHeld ? shared : site.shared;
  const machines = { addresses, nodes, addressProblems, changesFixedSettings: fixed.length > 0 };
  draft.problems.push(
    ...releaseNameProblems("release", config.release, site.shared.releases, published?.releases),
    ...(deployed
      ? guards.by("versions", versionProblems(deployed, config, addresses.clusterName, wanted, published))
      : []),
    ...addressProblems,
    ...planningSteps("problems").flatMap((find) => find(draft, addresses)),
    ...collisionProblems(stack, { ...site, guests, newStack, ...(keepsItsId ? { deployedStacks: [stack] } : {}) }),
    ...addonStorageProblems(config, site.shared, draft.known),
    ...(nodeProblems.length > 0 ? nodeProblems : canaryProblems(config, nodes)),
    ...fixed,
    ...moves,
    ...changeProblems(draft, machines, moves.length > 0),
    ...hostProblems(draft, machines),
    ...placeProblems(config, nodes),
    ...(addressProblems.length === 0 ? rangeProblems(nodes, addresses) : []),
  );
  return machines;
}

/** Returns the changes of disks, devices and the network that the deployed cluster cannot accept. */
function changeProblems(draft: Draft, { addresses, nodes }: Machines, movesNodes: boolean): Problem[] {
  const { stack, config, shared, guards } = draft;
  const { deployed, destroying } = draft.existing;
  if (!deployed) return [];
  return [
    ...(movesNodes ? [] : guards.by("fixed-disks", fixedDiskProblems(deployed, config, nodes))),
    ...takenDiskProblems(stack, deployed, config, nodes),
    ...(destroying ? [] : heldDeviceProblems(deployed, config, nodes, shared.proxmox)),
    ...importedDeviceProblems(stack, deployed, config, nodes),
    ...guards.by("removed-clusters", removedClusterProblems(deployed, config)),
    ...guards.by("removed-router", removedRouterProblems(deployed, config, addresses.clusterName)),
    ...guards.by("network-plugin", networkPluginProblems(deployed, config, nodes)),
  ];
}

/** Returns the conflicts with the guests on the hosts: VM IDs and memory. */
function hostProblems(draft: Draft, { addresses, nodes }: Machines): Problem[] {
  const { stack, site, config, shared, guards } = draft;
  const { deployed, guests, destroying } = draft.existing;
  // Skip both checks if the guests weren't read, because existing workers stay on their hosts, which are then unknown.
  if (!guests) return [];
  // Skip the VM IDs if another stack has the same cluster ID. That is reported once, instead of for each VM.
  const hasOwnId = !Object.entries(site.clusters).some(([name, { id }]) => name !== stack && id === config.id);
  const taken =
    hasOwnId && !destroying
      ? guards.by("vm-ids", takenVmProblems(nodes, config, addresses.clusterName, guests, deployed, shared.proxmox))
      : [];
  return [...taken, ...memoryProblems(stack, { ...site, guests }, nodes)];
}

function canaryProblems({ rollout: { canaries = [] } }: ClusterConfig, nodes: NodePlan[]): Problem[] {
  const names = nodes.map(({ name }) => name);
  return canaries.flatMap((name, index) => unknownName(`rollout.canaries[${index}]`, name, "node", names));
}

/** Refuses a cluster without a node for ordinary pods, because its add-ons would never become ready. */
function placeProblems({ machine }: ClusterConfig, nodes: NodePlan[]): Problem[] {
  return problemIf(machine.scheduleOnControlPlanes === false && nodes.every(({ role }) => role !== "worker"), {
    path: "machine.scheduleOnControlPlanes",
    value: false,
    message: "leaves no node for pods, because there are no workers",
    allowed: "true",
  });
}

function rangeProblems(nodes: NodePlan[], { nodeSubnets, loadBalancerRanges }: AddressPlan): Problem[] {
  return nodes.flatMap(({ name, suffix, addresses }): Problem[] => {
    if (addresses.length < nodeSubnets.length) {
      const cidrs = nodeSubnets.map(({ cidr }) => cidr).join(" and ");
      return [{ path: "network.nodeSubnets", value: suffix, message: `${name} has no address in each of ${cidrs}` }];
    }
    return addresses.flatMap((address) => {
      const taken = loadBalancerRanges.find((cidr) => contains(parseRange(cidr), parseRange(address)));
      return problemIf(taken, {
        path: "network.loadBalancerRanges",
        value: taken,
        message: `contains the address ${address} of node ${name}`,
        allowed: "addresses that no node uses",
      });
    });
  });
}
