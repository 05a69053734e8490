/** Reads the charts that a cluster runs. After a manual upgrade or rollback, they differ from its state. */
import { isDeepStrictEqual } from "node:util";
import { isByPulumi } from "../../addons/delivery/delivery.ts";
import { leavesOf } from "../../config/leaf-values.ts";
import { pathOf } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { Deployed } from "../../model/facts.ts";
import { type Observation, observe } from "../../model/observation.ts";
import { downstreamKubeconfig } from "../../operations/managed/downstream-cluster.ts";
import { clusterInState } from "../../operations/observed/deployed-nodes.ts";
import {
  chartsOf,
  type InventoryReader,
  inventoryOf,
  inventoryWith,
} from "../../operations/observed/owner-inventory.ts";
import type { ChartId } from "./planned-charts.ts";

interface RunningChart {
  version: string;
  /**
   * Whether Helm has finished installing it. Undefined if the version comes from an object that requests the chart,
   * such as an Application of Argo CD, which creates no Helm release.
   */
  isDeployed?: boolean;
}

/** Looks up the chart that a cluster runs; undefined without such a release, or if its version is unreadable. */
type RunningCharts = (addon: string, namespace: string | undefined) => RunningChart | undefined;

/** @throws Error if a request fails */
export async function runningCharts(read: InventoryReader): Promise<RunningCharts> {
  const { releases, deliverers } = await read({ objects: [], records: "current" });
  const all = [...releases, ...deliverers.flatMap(chartsOf).map((chart) => ({ ...chart, isDeployed: undefined }))];
  return (addon, place) => {
    const found = all.find(({ name, namespace }) => name === addon && namespace === (place ?? namespace));
    // Flux appends the digest of an OCI chart. Other suffixes, as in `1.2.3+up4`, belong to the version.
    const version = found?.version?.replace(/\+[0-9a-f]{12}$/, "");
    return version ? { version, isDeployed: found?.isDeployed } : undefined;
  };
}

/** The running charts, by the name of a downstream cluster. The key of the stack's own cluster is undefined. */
export type ChartsByCluster = ReadonlyMap<string | undefined, Observation<RunningCharts>>;

const timeoutSeconds = 30;

/** Reads the running charts of each cluster that has one of `charts`. @param name of the stack's own cluster */
export async function observeCharts(
  name: string,
  deployed: Deployed,
  charts: readonly ChartId[],
): Promise<ChartsByCluster> {
  const read = async (cluster: string | undefined): Promise<RunningCharts> => {
    const own = clusterInState(deployed, name);
    if (cluster === undefined) return runningCharts(inventoryOf(own, timeoutSeconds));
    return runningCharts(inventoryWith(await downstreamKubeconfig(own, cluster, timeoutSeconds), cluster));
  };
  const clusters = [...new Set(charts.map(({ cluster }) => cluster))];
  return new Map(await Promise.all(clusters.map(async (each) => [each, await observe(() => read(each))] as const)));
}

/** Returns the digest of the values that a profile of Sveltos has for a chart of a downstream cluster. */
export function valueDigests(objects: readonly object[]): (chart: ChartId) => unknown {
  const profiles = objects.filter((each) => valueAt(each, ["kind"]) === "ClusterProfile");
  const charts = new Map(profiles.map((each) => [valueAt(each, ["metadata", "name"]), each]));
  return ({ addon, cluster }) => {
    const profile = charts.get(`${cluster}-${addon}`) ?? charts.get(`downstream-${addon}`);
    const [chart] = [valueAt(profile, ["spec", "helmCharts"])].flat();
    return valueAt(chart, ["options", "description"]);
  };
}

/**
 * Returns whether this run may change the values of a Helm release in the state, or hand it to Argo CD or Flux. Values
 * that refer to a secret count as changed.
 */
export function isReconfigured(
  { name, values, delivery }: { name: string; values: object; delivery: string },
  { chartOf }: Deployed,
): boolean {
  const stored = chartOf?.(name);
  if (!stored || !isByPulumi(stored.delivery)) return false;
  // Pulumi does not store null.
  const flat = (tree: object = {}): Map<string, unknown> =>
    new Map(leavesOf(tree).flatMap(({ path, leaf }) => (leaf == null ? [] : [[pathOf(path), leaf]])));
  return !isByPulumi(delivery) || !isDeepStrictEqual(flat(stored.values), flat(values));
}
