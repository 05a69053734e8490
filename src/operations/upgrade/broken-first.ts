/** Upgrades broken nodes first, so that another patch version can repair what the running version has broken. */

import { minorOf } from "../../config/compatibility.ts";
import { describeSetting } from "../../model/answers.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { withRunningKubernetes } from "../observed/configured-versions.ts";
import { applyThroughGate } from "./apply-through-gate.ts";
import type { Survey, UpgradeNode } from "./survey.ts";

/**
 * Returns the broken nodes that are upgraded first, one at a time. This only applies within a minor version of Talos.
 * Other upgrades keep the usual order, and need a healthy cluster.
 */
export function repairsIn({ waves }: Survey, broken: GateNode[]): UpgradeNode[] {
  return waves
    .flat()
    .filter(({ node, running, next }) => broken.includes(node) && minorOf(running.talos) === minorOf(next.talos));
}

/**
 * Refuses an upgrade to another minor version of Talos while the only API server is down. The health check before a
 * node's change would allow it as a repair, but only a patch version counts as one.
 */
export function requireSameMinor(found: Survey, withoutApi: GateNode[]): void {
  const due = found.waves.flat().find(({ node }) => withoutApi.includes(node));
  if (!due || repairsIn(found, withoutApi).length > 0) return;
  throw new Error(
    `the API server on ${due.node.name} is down; repair it with the previous release first, ` +
      `or set ${describeSetting("rollout.requireReady", false)} if this upgrade repairs it`,
  );
}

export function withRepairsFirst(waves: UpgradeNode[][], repairs: UpgradeNode[]): UpgradeNode[][] {
  const others = waves.map((wave) => wave.filter((node) => !repairs.includes(node)));
  return [...repairs.map((node) => [node]), ...others.filter((wave) => wave.length > 0)];
}

/**
 * Returns the control plane node whose API server is down, if the upgrade gives it another Kubernetes patch version.
 */
export function kubernetesRepairIn({ nodes, to }: Survey, withoutApi: GateNode[]): GateNode | undefined {
  const { node, running } = nodes.find((each) => withoutApi.includes(each.node)) ?? {};
  const isPatch =
    running && running.kubernetes !== to.kubernetes && minorOf(running.kubernetes) === minorOf(to.kubernetes);
  return isPatch ? node : undefined;
}

/** Changes the images of the only control plane, because `talosctl upgrade-k8s` needs its API server. */
export async function repairKubernetes(
  node: GateNode,
  { to }: Survey,
  options: OperationOptions,
  tools: Tools,
): Promise<void> {
  const running = await tools.talosctl.machineConfiguration(node);
  const configuration = withRunningKubernetes(running, to.talos, to.kubernetes);
  const reason = `its API server is down, so it gets Kubernetes ${to.kubernetes} first`;
  await applyThroughGate([{ node, configuration, reason }], { ...options, requireReady: false }, tools);
}
