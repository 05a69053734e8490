/** No Pulumi hook runs when Git changes a reclaim policy to `Retain`, so `render` patches the existing volumes. */
import { newlyRetained } from "../../../../addons/plan/chart-classes.ts";
import { entryOf } from "../../../../addons/versions/upgrade-rules.ts";
import { orrery } from "../../../../config/command-name.ts";
import { keyOf, plannedReleases } from "../../../../program/charts/changed-releases.ts";
import { deliveredAddons } from "../../../../program/charts/delivered-addons.ts";
import { requestedIn } from "../../../../program/guards/charts/requested-charts.ts";
import { objectsIn } from "../../delivery/rendered-objects.ts";
import { hasClustersInGit } from "../../plan/further-files.ts";
import type { RenderPlan } from "./render-stack.ts";
import type { States } from "./site-states.ts";

/**
 * @param states undefined if this checkout cannot read the state
 * @returns why the files must not be written
 */
export async function retainBeforeRender(
  plan: RenderPlan,
  states: States | undefined,
  warn: (text: string) => void,
): Promise<string | undefined> {
  const { earlier, unapplied = [], facts } = plan;
  const applied = Object.entries(earlier).flatMap(([path, text]) => (unapplied.includes(path) ? [] : objectsIn(text)));
  // A shared profile also describes clusters that do not exist yet. If Git lacks the clusters, the state lists them.
  const hasClusters = hasClustersInGit(plan);
  const edits = plannedReleases(plan).flatMap((release) => {
    const { name, cluster, source, values } = release;
    const entry = entryOf(name);
    if (!entry?.volumeDrivers || source === "release") return [];
    if (cluster && hasClusters && !deliveredAddons(cluster, applied).includes(name)) return [];
    const before = requestedIn(applied, release, plan)?.values;
    return before && newlyRetained(entry, before, values).length > 0 ? { release, before } : [];
  });
  if (edits.length === 0) return undefined;
  const seen = await states?.(async (read) => {
    // Imported on demand, because they load the engine.
    const { retainExistingVolumes } = await import("../../../../addons/delivery/retained-volumes.ts");
    const { downstreamKubeconfig } = await import("../../../../operations/managed/downstream-cluster.ts");
    const { clusterInState } = await import("../../../../operations/observed/deployed-nodes.ts");
    const deployed = await read(facts.name);
    for (const { release, before } of edits) {
      const { name, cluster } = release;
      if (cluster && !hasClusters && !deployed.downstream?.has(cluster)) continue;
      await retainExistingVolumes({ name, values: before }, release, {
        isPreview: false,
        kubeconfig: async () =>
          cluster ? downstreamKubeconfig(clusterInState(deployed, facts.name), cluster, 30) : deployed.kubeconfig?.(),
        warn: (text) => warn(cluster ? `cluster ${cluster}: ${text}` : text),
      });
    }
  });
  if (seen?.isKnown) return undefined;
  return (
    `cannot give the existing volumes of ${edits.map(({ release }) => keyOf(release)).join(", ")} the reclaim policy Retain (${seen?.reason ?? "the state cannot be read"}), and a commit only changes new ones; ` +
    `render with access to the state and the cluster, or run ${orrery(`up ${facts.name} --push`)}`
  );
}
