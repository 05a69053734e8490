/**
 * Renders the planned charts to find their providers, which the plan itself does not show. A provider here is an object
 * that other objects refer to, such as a StorageClass or an Issuer.
 */
import { provideArchives } from "../../../addons/charts/provide-archives.ts";
import { entryOf } from "../../../addons/versions/upgrade-rules.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { observe } from "../../../model/observation.ts";
import { mapConcurrently } from "../../../model/worker-pool.ts";
import { hookEvents, objectsIn } from "../../../operations/charts/manifest.ts";
import { idOfObject } from "../../../operations/observed/gitops-objects.ts";
import { isMocked } from "../../../operations/sdk-patches/mock-monitor.ts";
import { findHelm } from "../../../util/helm.ts";
import type { PlannedRelease } from "../../charts/changed-releases.ts";
import { realArchiveOf, renderRelease } from "../../charts/render-release.ts";
import type { PlatformChange } from "./deliveries.ts";
import { providersOf, withdrawalsOf } from "./withdrawals.ts";

const chartsAtOnce = 4;

/** Returns the objects of a release; none if they are unknown. */
export type ChartReader = (release: PlannedRelease) => Promise<KubernetesObject[]>;

/**
 * Returns a reader that renders without a cluster, and leaves references to secrets unresolved. It ignores failures,
 * which the check of Helm releases reports.
 * @param folder of the project
 */
export function chartReader(folder: string): ChartReader {
  const render: ChartReader = async (release) => {
    const { chart, name, values } = release;
    if (chart.local) await provideArchives([{ usedBy: name, chart }], folder);
    const archive = await realArchiveOf(chart, folder);
    const helm = archive && (await findHelm()).program;
    if (!archive || !helm) return [];
    const { output } = await renderRelease(release, values, { helm, archive, isUpgrade: false });
    return output.error === undefined ? objectsIn(output.manifest) : [];
  };
  return async (release) => {
    const objects = isMocked() ? undefined : await observe(() => render(release));
    return objects?.isKnown ? objects.value : [];
  };
}

/**
 * Adds the providers of the planned charts to a change. Skips unchanged built-in charts, whose objects can be read from
 * the cluster.
 * @param releases of all clusters
 * @param owners Helm releases that have already adopted an object that the change removes, as after an interrupted run
 */
export async function withChartProviders(
  change: PlatformChange,
  releases: readonly PlannedRelease[],
  owners: readonly string[],
  read: ChartReader,
): Promise<PlatformChange> {
  const { before, cluster, hasNewChart } = change;
  const withdrawn = new Map(withdrawalsOf(change).map((each) => [idOfObject(each.object), each]));
  // An object that moves into a chart only survives if it was a manifest in the state, whose delete hook then keeps it.
  // Argo CD or Flux would prune an object from Git, and Helm would delete one with its old release.
  const survives = (object: KubernetesObject, { source, application }: PlannedRelease): boolean => {
    const old = withdrawn.get(idOfObject(object));
    if (!old) return true;
    const hasHook = !old.isDeclared && !before.find(({ name }) => name === old.addon)?.hasNoHooks;
    return hasHook && old.isRemoved && source !== "git" && !application;
  };
  const after = await mapConcurrently(change.after, chartsAtOnce, async (addon) => {
    const { name } = addon;
    const release = releases.find((each) => each.name === name && each.cluster === cluster);
    const isUnchanged = entryOf(name) && before.some((each) => each.name === name) && !hasNewChart(name);
    if (!release || (isUnchanged && !owners.includes(name))) return addon;
    const objects = (await read(release))
      .filter((each) => hookEvents(each).length === 0)
      .map((each) => ({
        ...each,
        metadata: { ...each.metadata, namespace: each.metadata.namespace || release.namespace },
      }));
    const provided = providersOf([{ name, objects }]).map(({ object }) => object);
    return { ...addon, objects: [...addon.objects, ...provided.filter((each) => survives(each, release))] };
  });
  return { ...change, after };
}
