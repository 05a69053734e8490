/**
 * Makes `up` replace the downstream control planes that Git or a tenant has changed, even if no stack file has changed.
 * The step that replaces them has a counter, the round, as an input, and runs again when that increases.
 */
import * as pulumi from "@pulumi/pulumi";
import { downstreamRollout } from "../../../config/rollout.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { decided } from "../../../model/guards.ts";
import { observe } from "../../../model/observation.ts";
import { stopsRun } from "../../../model/verdict.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { verdictLog } from "../../../operations/hooks/guard-hooks.ts";
import { hookLog } from "../../../operations/hooks/hooks.ts";
import type { CheckedPlan } from "../../../program/cluster/checked-plan.ts";
import { readWaits } from "../operations/control-plane-waits.ts";
import { describeMachineDeletion } from "../operations/machine-loss.ts";
import { runPreflightForWait } from "../operations/rollout-steps.ts";
import { hasOtherWriters } from "./rollout-strategy.ts";

/** Reports the machines that wait for `up`. Returns the stored round, increased by one if any machine waits. */
export async function controlPlaneRound({
  config,
  deployed,
  destroying,
  downstream,
  apiContext,
}: CheckedPlan): Promise<string | undefined> {
  const stored = [...deployed.resources]
    .map(({ outputs }) => valueAt(outputs, ["environment", "ORRERY_ROUND"]) as string | undefined)
    .find(Boolean);
  if (destroying || !config.downstream || !hasOtherWriters(config.downstream) || !deployed.kubeconfig) return stored;
  const [kubeconfig, listed, warn] = [deployed.kubeconfig(), Object.keys(config.downstream.clusters), hookLog("warn")];
  const seen = await observe(() => readWaits(LiveCluster.at(kubeconfig).kubectl, listed));
  if (!seen.isKnown) warn(`cannot check whether downstream control plane nodes wait for \`up\`: ${seen.reason}`);
  const parked = downstream?.clusters.flatMap(({ name, isParked }) => (isParked ? name : []));
  const waits = seen.isKnown ? seen.value.filter(({ cluster }) => !parked?.includes(cluster)) : [];
  if (waits.length === 0) return stored;
  for (const wait of waits) {
    const { cluster, machines, isUnfinished } = wait;
    if (isUnfinished) {
      warn(`the cluster ${cluster} finishes or undoes a replacement of control plane nodes`, {
        effects: ["new-machine"],
      });
      continue;
    }
    warn(describeMachineDeletion(cluster, wait), { effects: ["new-machine"], nodes: machines.map(({ name }) => name) });
    // Only a preview needs this check. In an update, the step runs it itself.
    if (!pulumi.runtime.isDryRun()) continue;
    const verdict = await runPreflightForWait(kubeconfig, wait, {
      ...downstreamRollout(config, cluster),
      allowDataLoss: config.allowDataLoss,
      proxmox: apiContext.api,
      templateHosts: downstream?.templates.map(({ host }) => host) ?? [],
      log: warn,
    });
    // Only warn, because a tenant's change must not prevent `up` from repairing the management cluster.
    if (stopsRun(verdict)) warn(`the last step of \`up\` will fail: ${verdict.text}`);
    else verdictLog()(decided("downstream-machines", verdict));
  }
  return String(Number(stored ?? 0) + 1);
}
