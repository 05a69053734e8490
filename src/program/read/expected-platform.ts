/** Reads from a state which add-ons and workloads should run in its cluster. Undeployed edits don't count. */

import type { AddonPlan, Workload } from "../../addons/addon.ts";
import { deliveries, deliveryNamed } from "../../addons/delivery/delivery.ts";
import { engineReports, expectedAddon, knownWorkloads, workloadNames } from "../../addons/delivery/expected-addons.ts";
import { addonOfResource } from "../../addons/delivery/object-names.ts";
import { entryOf } from "../../addons/versions/upgrade-rules.ts";
import { builtInFiles } from "../../catalogue/index.ts";
import type { Deployed } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import type { StoredResource } from "../../model/stored-resources.ts";
import type { ExpectedAddon, ExpectedPlatform, ObjectName } from "../../operations/observed/platform/types.ts";

type Listed = { name: string; version: string; delivery: string };

const deliveryBy = (kind: unknown) => deliveries().find(({ chartKind }) => chartKind && chartKind === kind)?.name;

/** @param plans supply what the state lacks: the objects that only Git manages, and which add-ons are base add-ons */
export function expectedPlatform(deployed: Deployed, plans: readonly AddonPlan[] = []): ExpectedPlatform {
  const { resources } = deployed;
  const [cluster = ""] = deployed.clusterNames;
  const byAddon = Map.groupBy(
    resources.within(types.platformAddons).where(({ name }) => name.startsWith(`${cluster}-`)),
    (resource) => addonOf(resource, cluster),
  );
  const listed = new Map(((deployed.outputs?.().addons ?? []) as Listed[]).map((each) => [each.name, each]));
  // A failed `up` does not update the output `addons`, so also take names from the resources.
  const names = [...new Set([...listed.keys(), ...byAddon.keys()])].filter(Boolean);
  const addons = names.flatMap((name): ExpectedAddon | [] => {
    const plan = plans.find((each) => each.name === name);
    const stored = storedAddon(name, listed.get(name), byAddon.get(name) ?? [], deployed);
    // Skip an add-on from Git that has no chart and no plan, because it is unknown which objects to check.
    if (!plan) return stored.fromGit && !stored.chart ? [] : stored;
    const planned = expectedAddon(plan);
    const chart = stored.chart && { ...stored.chart, name: plan.chart?.name };
    return stored.fromGit && plan.fromGit
      ? { ...planned, chart, plannedVersion: plan.chart?.version }
      : { ...stored, chart, isBase: planned.isBase, workloads: chart && planned.workloads };
  });
  const services = [...resources.within(types.downstreamClusters)]
    .filter(({ outputs }) => /^(apps|batch)\//.test(`${outputs.apiVersion}`))
    .flatMap(objectsOf);
  if (services.length > 0)
    addons.push({ name: "downstream-services", delivery: "direct", objects: services, isBuiltIn: true });
  return {
    addons,
    withCharts: true,
    absentNodes: [...deployed.nodes].flatMap(([name, { isOffline }]) => (isOffline ? name : [])),
  };
}

function storedAddon(
  name: string,
  listed: Listed | undefined,
  own: StoredResource[],
  deployed: Deployed,
): ExpectedAddon {
  const release = own.find(isRelease)?.outputs;
  const handed = own.find((each) => each.name.endsWith(`-${name}-${kindOf(each)}`) && deliveryBy(each.outputs.kind));
  const delivery = release ? "direct" : (deliveryBy(handed?.outputs.kind) ?? listed?.delivery ?? "direct");
  const hasChart = Boolean(release ?? handed ?? listed?.version);
  const entry = entryOf(name);
  const namespace = deployed.namespaceOf?.(name) ?? entry?.namespace.name;
  const usual = hasChart ? (entry?.workloads?.(deployed.chartOf?.(name)?.values ?? {}) ?? []) : [];
  return {
    name,
    delivery,
    namespace,
    chart: hasChart ? { name: entry?.chart?.name, version: listed?.version ?? "" } : undefined,
    isBuiltIn: builtInFiles().has(name),
    fromGit: deliveryNamed(delivery).ownedByGit !== undefined && own.length === 0,
    workloads: workloadNames(knownWorkloads(name, usual), namespace),
    rendered: workloadNames(renderedWorkloads(release?.resourceNames), namespace),
    objects: [
      // Add the objects in which Argo CD, Flux or Sveltos reports the chart's status, unless the state already has
      // them.
      ...(hasChart ? engineReports(name, delivery) : []).filter(({ kind }) => kind !== handed?.outputs.kind),
      ...own.flatMap(objectsOf),
    ],
  };
}

/** Parses a Helm release's `resourceNames`: `{ "Deployment.apps/apps/v1": ["<namespace>/<name>", "<name>"] }`. */
function renderedWorkloads(resourceNames: unknown): Workload[] {
  return (["DaemonSet", "Deployment", "StatefulSet"] as const).flatMap((kind) => {
    const places = (resourceNames as Record<string, string[]> | undefined)?.[`${kind}.apps/apps/v1`] ?? [];
    return places.map((place) => {
      const [name = "", namespace] = place.split("/").reverse();
      return { kind, name, namespace };
    });
  });
}

/** Returns the add-on that a resource's name refers to; empty for namespaces, Secrets and non-Kubernetes resources. */
function addonOf(resource: StoredResource, cluster: string): string {
  const [object] = objectsOf(resource);
  if (!isRelease(resource) && (!object || ["Namespace", "Secret"].includes(object.kind))) return "";
  return addonOfResource(cluster, resource.name, { kind: object?.kind, ...object?.metadata }) ?? "";
}

function objectsOf({ outputs }: StoredResource): ObjectName[] {
  const { apiVersion, kind, metadata } = outputs as Partial<ObjectName>;
  if (typeof apiVersion !== "string" || !kind || !metadata?.name) return [];
  return [{ apiVersion, kind, metadata: { name: metadata.name, namespace: metadata.namespace } }];
}

function kindOf({ outputs }: StoredResource): string {
  return `${outputs.kind}`.toLowerCase();
}

function isRelease({ type }: StoredResource): boolean {
  return type === types.helmRelease;
}
