import type { AddonPlan, ClusterFacts } from "../../catalogue/addon.ts";
import { kubernetesByCore } from "../../catalogue/addons/cluster-api-operator.ts";
import { minorsOutside, rangeText } from "../../catalogue/versions/limits.ts";
import { minorOf } from "../../config/compatibility.ts";
import type { ClusterConfig, SharedConfig } from "../../config/index.ts";
import { type Problem, pathOf, problemIf } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";

/** Returns the management and downstream clusters whose Kubernetes the planned Cluster API does not support. */
export function clusterApiProblems(
  { facts, addons }: { facts: ClusterFacts; addons: readonly AddonPlan[] },
  config: ClusterConfig,
  shared: SharedConfig,
): Problem[] {
  const core = addons.flatMap(({ objects }) => objects).find(({ kind }) => kind === "CoreProvider");
  const version = String(valueAt(core, ["spec", "version"]));
  const downstream = Object.entries(config.downstream?.clusters ?? {}).flatMap(
    ([name, { release = config.release }]) => {
      const { kubernetes } = shared.releases[release] ?? {};
      const path = pathOf(["downstream", "clusters", name, "release"]);
      return kubernetes && release !== config.release ? { path, kubernetes, role: "workload" as const } : [];
    },
  );
  const own = { path: "release", kubernetes: facts.release.kubernetes, role: "management" as const };
  return [own, ...downstream].flatMap(({ path, kubernetes, role }) => {
    const range = kubernetesByCore[minorOf(version)]?.[role];
    return problemIf(minorsOutside(kubernetes, range) > 0, {
      path,
      message: `has Kubernetes ${minorOf(kubernetes)}, which Cluster API ${version} does not support`,
      allowed: `a release with Kubernetes ${range && rangeText(range)}`,
    });
  });
}
