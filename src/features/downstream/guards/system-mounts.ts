/** Finds mounts over Talos' folders that are new to a downstream cluster. The others only get a warning. Pure functions. */
import type { ClusterConfig } from "../../../config/index.ts";
import { type Problem, pathOf, uniqueByPath } from "../../../config/problems.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Deployed } from "../../../model/facts.ts";
import { inUse, poolsOf } from "../../../model/machine-groups.ts";
import { signatureKey } from "../../../model/secret-marks.ts";
import { systemMountEntries } from "../../../talos/config/checks/system-mounts.ts";
import { placedPatches } from "../../../talos/config/patches/stack-patches.ts";

/** Must not be called for clusters from Git, because the state does not show what they have. */
export function newDownstreamMounts({ downstream }: ClusterConfig, deployed: Deployed): Problem[] {
  return Object.entries(downstream?.clusters ?? {}).flatMap(([name, cluster]) => {
    const patchesAt = (keys: string[], patches: typeof cluster.patches | undefined) =>
      placedPatches(pathOf(["downstream", "clusters", name, ...keys, "patches"]), patches);
    const entries = inUse(poolsOf(cluster)).flatMap(({ role, keys, settings }) =>
      systemMountEntries([...patchesAt([], cluster.patches), ...patchesAt(keys, settings.patches)], role),
    );
    return uniqueByPath(entries).filter(({ value }) => !canHaveMount(deployed, name, String(value)));
  });
}

function canHaveMount({ resources, outputs, hasSecrets }: Deployed, cluster: string, point: string): boolean {
  const objects = resources
    .objects()
    .filter(
      (object) => valueAt(object, ["metadata", object.kind === "TenantCluster" ? "name" : "namespace"]) === cluster,
    );
  if (objects.some(({ kind }) => kind === "TalosControlPlane" || kind === "TenantCluster")) {
    const specs = JSON.stringify(objects.map(({ spec }) => spec));
    return specs.includes(point) || specs.includes(signatureKey);
  }
  // Without the outputs of an `up`, as after an import, the cluster can exist. So can one that Git has delivered so far.
  const listed = valueAt(outputs?.(), ["downstream", "clusters"]);
  return outputs ? Array.isArray(listed) && listed.includes(cluster) : hasSecrets;
}
