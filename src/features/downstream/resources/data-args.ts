import type { TalosCluster } from "../../../../components/talos-cluster.ts";
import type { CheckedPlan } from "../../../program/cluster/checked-plan.ts";
import { backupArgs, type DataStepsArgs } from "../../backups/plan/backup-args.ts";
import { appsOf } from "../plan/implied-addons.ts";
import type { DownstreamPlan } from "./cluster-plan.ts";

/** Returns the arguments of the steps for the data of a downstream cluster; undefined if none has ever had backups. */
export function downstreamDataArgs(
  plan: CheckedPlan,
  talos: TalosCluster,
  { name, backups, isParked }: DownstreamPlan,
): DataStepsArgs | undefined {
  const { downstream } = plan.config;
  const own = downstream?.clusters[name];
  const hasGitApps = downstream && own && appsOf(own, downstream) !== "none";
  return backupArgs(plan, talos, { name, backups, isParked, hasGitApps, addons: plan.downstream?.addons[name] ?? [] });
}
