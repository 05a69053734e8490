import { type ReleaseOptions, releaseOptions } from "../../catalogue/delivery/release-options.ts";
import type { Deployed } from "../../facts/facts.ts";
import { readRevisions } from "../../operations/addons/revisions.ts";
import { hookLog } from "../../operations/hooks/hooks.ts";
import type { ClusterPlan } from "../plan/plan.ts";

/** Returns the options of the Helm releases, by add-on. Only a run with `--refresh` asks the cluster. */
export async function plannedReleases(
  { facts, addons }: ClusterPlan,
  deployed: Deployed,
  isRefreshed = false,
): Promise<ReadonlyMap<string, ReleaseOptions>> {
  const kubeconfig = isRefreshed ? deployed.kubeconfig?.() : undefined;
  // The run can be the one that starts the machines. The command reports a cluster that stays silent.
  const revisionOf = kubeconfig ? await readRevisions(kubeconfig).catch(() => undefined) : undefined;
  const releases = releaseOptions(facts.name, addons, deployed, revisionOf);
  for (const { warning } of releases.values()) if (warning) hookLog("warn")(warning);
  return releases;
}
