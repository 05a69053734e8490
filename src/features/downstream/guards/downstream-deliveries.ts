/**
 * Reads what Sveltos or Argo CD delivers to downstream clusters before and after a change. Both sides come from the
 * templates, so they only differ if the add-on changes. Pure functions.
 */

import { chartVersionIn } from "../../../addons/delivery/release-inputs.ts";
import { hasSameValues } from "../../../addons/delivery/stored-inputs.ts";
import { entryOf } from "../../../addons/versions/upgrade-rules.ts";
import { loadBalancerPool } from "../../../catalogue/cilium/announcements.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Deployed, KubernetesObject } from "../../../model/facts.ts";
import { types } from "../../../model/resource-types.ts";
import { chartIn, deliveredAddons, type Objects, objectsOfAddon } from "../../../program/charts/delivered-addons.ts";
import { objectsInTemplates } from "../../../program/charts/template-objects.ts";
import {
  type Delivered,
  type InGit,
  isObject,
  type PlatformChange,
} from "../../../program/guards/references/deliveries.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { storedObjects } from "../../../program/read/stored-objects.ts";
import { generatedChartsIn } from "../../gitops/plan/generated-charts.compat.ts";
import { downstreamAnnotations } from "../delivery/sveltos-downstream.ts";
import { compositionValues } from "../resources/new-machines.ts";

const deliveringKinds = ["ApplicationSet", "Cluster", "ClusterProfile", "ConfigMap", "TenantCluster"];

export function downstreamChanges(
  { downstream, config }: Pick<ClusterPlan, "downstream" | "config">,
  deployed: Deployed,
  inGit?: InGit,
): PlatformChange[] {
  if (!downstream) return [];
  const all: Objects = [...(inGit?.downstream ?? []), ...storedObjects(deployed, types.downstreamClusters).outputs];
  const earlier = all.filter(({ kind = "" }) => deliveringKinds.includes(kind));
  const next = [...downstream.platform, ...generatedChartsIn(downstream.files)];
  const blocks = Object.assign({}, ...all.toReversed().map((each) => compositionValues(each).blocks));
  const valuesOf = valuesReader();

  return Object.entries(downstream.addons).map(([cluster, addons]): PlatformChange => {
    const ranges = downstream.addonFacts[cluster]?.addresses.loadBalancerRanges ?? [];
    const earlierRanges = rangesOf(cluster, earlier, blocks) ?? ranges;
    const read = (source: Objects, addon: string, pool: readonly string[]): Delivered => {
      const parts = [addon, `${addon}-before`].flatMap((part) =>
        objectsOfAddon(source, { addon: part, cluster }, "-objects"),
      );
      const objects = objectsInTemplates(parts, cluster).filter(isObject);
      return {
        name: addon,
        namespace: addons.find(({ name }) => name === addon)?.namespace.name,
        version: objectsOfAddon(source, { addon, cluster }, "-values").map(chartVersionIn).find(Boolean),
        values: valuesOf(source, { addon, cluster }),
        hasNoHooks: true,
        objects: addon === "cilium" ? withPool(objects, pool) : objects,
      };
    };
    const after = addons.map(({ name }) => read(next, name, ranges));
    // A disabled add-on stays installed. So do the objects of one that no longer has any.
    const before = [...new Set(deliveredAddons(cluster, earlier))].flatMap((name) => {
      const [old, planned] = [read(earlier, name, earlierRanges), after.find((each) => each.name === name)];
      if (!planned) return [];
      return planned.objects.length > 0 ? old : { ...old, objects: [] };
    });
    const chartOf = (side: Delivered[], addon: string): unknown => {
      const { values, version } = side.find(({ name }) => name === addon) ?? {};
      return { values, version: entryOf(addon) ? undefined : version };
    };
    return {
      cluster,
      before,
      after,
      nodes: downstream.addonFacts[cluster]?.nodes ?? [],
      provided: [...(config.downstream?.provided ?? []), ...addons.flatMap(({ provides }) => provides)],
      hasNewChart: (addon) => !hasSameValues(chartOf(before, addon), chartOf(after, addon)),
    };
  });
}

/** @param blocks the values by cluster ID, from which the composition creates the `Cluster` of a `TenantCluster` */
function rangesOf(cluster: string, objects: Objects, blocks: Record<string, unknown>): string[] | undefined {
  const find = (wanted: string): Objects[number] | undefined =>
    objects.find(({ kind, metadata }) => kind === wanted && metadata?.name === cluster);
  const owner = blocks[String(valueAt(find("TenantCluster"), ["spec", "id"]))] ?? find("Cluster")?.metadata;
  const text = valueAt(owner, ["annotations", downstreamAnnotations.loadBalancers]);
  return typeof text === "string" ? text.split(",").filter(Boolean) : undefined;
}

/** The pool's template reads its range from an annotation of the `Cluster`, which can change without the template. */
function withPool(objects: readonly KubernetesObject[], ranges: readonly string[]): KubernetesObject[] {
  const pool = loadBalancerPool(ranges);
  const isPool = ({ kind, metadata }: KubernetesObject): boolean =>
    pool.some((each) => each.kind === kind && each.metadata.name === metadata.name);
  return [...objects.filter((object) => !isPool(object)), ...pool];
}

/** Returns a function that reads the values of an add-on. It parses each template once, because clusters share them. */
function valuesReader(): (source: Objects, id: { addon: string; cluster: string }) => Delivered["values"] {
  const known = new Map<unknown, Delivered["values"]>();
  return (source, id) => {
    const own = objectsOfAddon(source, id, "-values");
    if (!known.has(own[0])) known.set(own[0], chartIn(own, id).values);
    return known.get(own[0]);
  };
}
