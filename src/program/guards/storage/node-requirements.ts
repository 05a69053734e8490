/** Checks that the planned nodes can hold the cluster's volumes and their replicas. */

import { catalogue } from "../../../catalogue/index.ts";
import type { Deployed, NodePlan } from "../../../model/facts.ts";
import { type Finding, finding } from "../../../model/findings.ts";
import { offlineNames, splitOffline } from "../../../model/offline.ts";
import { controlPlaneTaint, keepsPodsAway } from "../../../model/scheduling.ts";
import type { LiveFacts } from "../../../operations/guards/live-facts.ts";
import { type FitNode, type FitPlan, storageFit } from "../../../operations/guards/storage-fit.ts";
import { strandedVolumes } from "../../../operations/guards/stranded-volumes.ts";
import type { StorageNode } from "../../../operations/observed/storage/volume-types.ts";
import { patchesAllowPods } from "../../../talos/config/patches/patched-scheduling.ts";
import { schedulingWarnings } from "../../plan/guards/settings/immutable-settings.ts";
import type { ClusterPlan } from "../../plan/plan.ts";
import { formerHosts, plannedLabels, setsTopology } from "./planned-labels.ts";

/**
 * Checks that the planned nodes meet the needs of the storage add-ons. A cluster that does not answer is not refused,
 * because this `up` can be its repair. The health check before each node then blocks changes to nodes that run pods.
 * @param schematic ID of the Talos image of the planned release
 */
export async function checkStorageFit(
  plan: ClusterPlan,
  deployed: Deployed,
  schematic: string | undefined,
  live: Pick<LiveFacts, "volumeCopies">,
): Promise<Finding[]> {
  const storages = storagesOf(plan, deployed);
  // The state doesn't store the nodes' topology labels, so any run that sets them may change them.
  const canRelabel = plan.facts.nodes.some((node) => setsTopology(node, plan));
  const isAsked = deployed.isBootstrapped && (storages.length > 0 || canRelabel || canLoseNodes(plan, deployed));
  const seen = isAsked ? await live.volumeCopies(offlineNames(splitOffline(plan.facts.nodes))) : undefined;
  const { holdings = [], nodes: running = [], restricted = [] } = seen?.isKnown ? seen.value : {};
  const nodes = plan.facts.nodes.map((node) => fitNode(node, plan, running));
  const fit = storageFit(holdings, { nodes, storages, reboots: beginsReboots(plan, deployed, schematic) });
  if (seen?.isKnown === false && (storages.length > 0 || hasHostVolumes(plan)) && canLoseNodes(plan, deployed))
    fit.push(finding.unknown(`cannot check whether the storage fits the planned nodes: ${seen.reason}`));
  const after = plan.facts.nodes.map((node, index) => {
    const labeled = plannedLabels(node, plan, running, deployed);
    return { ...labeled, taints: nodes[index]?.taints ?? [], isReady: !node.isOffline };
  });
  // Nodes that another tool has added stay as they are.
  const others = running.filter(({ name }) => !deployed.nodes.has(name) && !after.some((node) => node.name === name));
  const stranded = strandedVolumes(restricted, {
    before: running,
    after: () => [...after, ...others],
    trustedVolumeDrivers: plan.config.rollout.trustedVolumeDrivers,
    isReserved: plan.config.machine.scheduleOnControlPlanes === false,
  });
  return [...fit, ...stranded];
}

function hasHostVolumes({ addons }: ClusterPlan): boolean {
  return addons.some(({ name }) => name === "proxmox-csi");
}

function storagesOf({ addons }: ClusterPlan, deployed: Deployed): FitPlan["storages"] {
  return addons.flatMap(({ name, values, fromGit }) => {
    const { layout } = catalogue().find((each) => each.name === name) ?? {};
    if (!layout) return [];
    const chart = deployed.chartOf?.(name);
    // Treat the values as unchanged if Git delivers them, which this run does not apply, or if the state lacks them.
    const before = chart?.values ?? (chart || fromGit ? values : undefined);
    return { addon: name, ...layout(values), before: before && layout(before) };
  });
}

/**
 * Returns whether the plan can take nodes away from a storage, including one that another tool has installed. The state
 * has no taints, so any taint on a control plane node counts.
 */
function canLoseNodes({ config, facts: { nodes } }: ClusterPlan, deployed: Deployed): boolean {
  return (
    [...deployed.nodes.keys()].some((name) => !nodes.some((node) => node.name === name)) ||
    nodes.some(({ isOffline, role, settings }) => isOffline || (role === "controlplane" && settings.taints?.length)) ||
    nodes.some((node) => formerHosts(node, deployed).length > 0) ||
    config.machine.scheduleOnControlPlanes === false ||
    schedulingWarnings(deployed, config, nodes).length > 0
  );
}

function fitNode(node: NodePlan, { config, facts }: ClusterPlan, running: readonly StorageNode[]): FitNode {
  const { name, role, vm, settings, isKept, isOffline = false } = node;
  const current = running.find((each) => each.name === name);
  // A node that keeps its imported configuration keeps its current control plane taint, unless the stack file allows
  // pods.
  const hasRoleTaint = isKept ? current?.taints.includes(controlPlaneTaint) : role === "controlplane";
  const isReserved = hasRoleTaint && !facts.podsOnControlPlanes && !patchesAllowPods(config, node);
  const planned = (settings.taints ?? []).filter(keepsPodsAway).map(({ key }) => key);
  return {
    name,
    // A worker keeps the taints with which it has joined.
    taints: role === "worker" && current ? current.taints : [...planned, ...(isReserved ? [controlPlaneTaint] : [])],
    currentTaints: current?.taints,
    isOffline,
    canHaveDevice: vm?.disks.length !== 1 || Boolean(settings.pciDevices ?? settings.usbDevices),
    zone: settings.labels?.["topology.kubernetes.io/zone"] ?? vm?.host ?? current?.zone,
  };
}

/**
 * Returns whether this run starts an upgrade that reboots nodes. An upgrade that has already begun can be past its
 * reboots, so it is left to the health check before each node.
 */
function beginsReboots({ config, facts }: ClusterPlan, deployed: Deployed, schematic: string | undefined): boolean {
  const { release: before, upgradingTo } = deployed;
  if (!before || upgradingTo || !config.rollout.storageChecks || !config.rollout.requireReady) return false;
  const stored = before.published?.schematic;
  return before.talos !== facts.release.talos || (stored !== undefined && stored !== (schematic ?? stored));
}
