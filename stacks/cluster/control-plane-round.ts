/** Gives a run a step for the control planes that Git or a tenant has changed, even if no stack file has changed. */
import * as pulumi from "@pulumi/pulumi";
import { hasOtherWriters } from "../../components/downstream-clusters/rollout-strategy.ts";
import { downstreamRollout } from "../../config/rollout.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { decided } from "../../facts/guards.ts";
import { departureVerdict, describeDeparture } from "../../operations/downstream/machine-loss.ts";
import { withManagementView } from "../../operations/downstream/management-view.ts";
import { waitsIn } from "../../operations/downstream/rollout-steps.ts";
import { verdictLog } from "../../operations/hooks/guard-hooks.ts";
import { hookLog } from "../../operations/hooks/hooks.ts";
import { observe } from "../../operations/picture/observation.ts";
import type { CheckedPlan } from "./checked-plan.ts";

/** Reports the machines that wait. Returns the stored number of the round, or the next one if any wait. */
export async function controlPlaneRound({ config, deployed, destroying }: CheckedPlan): Promise<string | undefined> {
  const stored = (deployed.resources?.() ?? [])
    .map(({ outputs }) => valueAt(outputs, ["environment", "ORRERY_ROUND"]) as string | undefined)
    .find(Boolean);
  if (destroying || !config.downstream || !hasOtherWriters(config.downstream) || !deployed.kubeconfig) return stored;
  const [kubeconfig, listed, warn] = [deployed.kubeconfig(), Object.keys(config.downstream.clusters), hookLog("warn")];
  const seen = await observe(() => waitsIn(kubeconfig, listed));
  if (!seen.isKnown) warn(`cannot check whether downstream control planes wait for \`up\`: ${seen.reason}`);
  if (!seen.isKnown || seen.value.length === 0) return stored;
  for (const wait of seen.value) {
    const { cluster, machines, isUnfinished } = wait;
    if (isUnfinished) {
      warn(`the cluster ${cluster} finishes or undoes a replacement of control planes`, { effects: ["new-machine"] });
      continue;
    }
    warn(describeDeparture(cluster, wait), { effects: ["new-machine"], nodes: machines.map(({ name }) => name) });
    // In an update, the rollout asks this guard.
    if (!pulumi.runtime.isDryRun()) continue;
    const read = () => observe(() => withManagementView(kubeconfig, cluster, (view) => view.volumes(cluster)));
    const settings = { ...downstreamRollout(config, cluster), allowDataLoss: config.allowDataLoss };
    const verdict = await departureVerdict(cluster, [wait], read, settings);
    // A cluster that is off only fails the last step, and so stops no other change.
    if (verdict.kind === "unknown") warn(verdict.text);
    else verdictLog()(decided("downstream-machines", verdict));
  }
  return String(Number(stored ?? 0) + 1);
}
