import { type ReleaseOptions, releaseOptions } from "../../addons/delivery/release-options.ts";
import type { Deployed } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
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
  // Ignore an unreachable cluster, because this run may start its machines. The command reports it if it stays down.
  const revisions = kubeconfig ? await observe(() => readRevisions(kubeconfig)) : undefined;
  const releases = releaseOptions(facts.name, addons, deployed, revisions?.isKnown ? revisions.value : undefined);
  for (const { warning } of releases.values()) if (warning) hookLog("warn")(warning);
  return releases;
}
