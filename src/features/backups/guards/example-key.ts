/** Finds backups that are encrypted with the public key of the examples. Pure functions. */
import { backupAddon, exampleKey } from "../../../addons/backup-store.ts";
import { leavesOf } from "../../../config/leaf-values.ts";
import { type Problem, pathOf, problemIf } from "../../../config/problems.ts";
import { keysIn } from "../../../config/public-keys.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Hazard } from "../../../model/hazard.ts";
import type { MaybeObserved } from "../../../model/observed.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import { usesSiteBucket } from "../plan/settings.ts";
import { exampleKeyProblem } from "../plan/store-settings.ts";

type Planned = Pick<ClusterPlan, "addons" | "config" | "shared">;

/** The state does not show what Git delivers to downstream clusters. */
function downstreamKeyProblems({ config }: Planned): Problem[] {
  return leavesOf(config.downstream ?? {}, ["downstream"]).flatMap(({ path, leaf }) =>
    leaf === exampleKey && path.includes(backupAddon) ? { path: pathOf(path), ...exampleKeyProblem } : [],
  );
}

function ownKeyProblems({ addons, config, shared }: Planned): Problem[] {
  // The schema checks the site's key.
  if (keysIn(shared.backup?.publicKey).includes(exampleKey) && usesSiteBucket(config, shared)) return [];
  const path = ["addons", backupAddon, "settings", "publicKey"];
  const isUsed = [valueAt(config, path)].flat().includes(exampleKey) && addons.some(({ name }) => name === backupAddon);
  return problemIf(isUsed, { path: pathOf(path), ...exampleKeyProblem });
}

/** Returns the places in a cluster's stack file that send backups with the example's key. */
export function exampleKeyProblems(plan: Planned): Problem[] {
  return [...ownKeyProblems(plan), ...downstreamKeyProblems(plan)];
}

export function exampleKeyHazards(plan: Planned, deployed: MaybeObserved | undefined): Hazard[] {
  return [
    ...downstreamKeyProblems(plan).map((problem) => ({ problem, isNew: deployed?.nodes.size === 0 })),
    ...ownKeyProblems(plan).map((problem) => ({
      problem,
      isNew: deployed !== undefined && !canHaveExampleKey(deployed),
    })),
  ];
}

/** If Git applies the job, the state only has its namespace. */
function canHaveExampleKey({ resources }: MaybeObserved): boolean {
  const objects = resources.objects();
  const find = (kind: string) =>
    objects.find((object) => object.kind === kind && valueAt(object, ["metadata", "name"]) === backupAddon);
  const job = find("CronJob");
  return job ? JSON.stringify(job.spec).includes(exampleKey) : find("Namespace") !== undefined;
}
