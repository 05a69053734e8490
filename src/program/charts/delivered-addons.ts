/**
 * Finds the values and objects of an add-on in a Pulumi state or in the files rendered for Git, whether Pulumi, Argo
 * CD, Flux or Sveltos installs it. Pure functions.
 */
import { chartVersionIn, releaseIn } from "../../addons/delivery/release-inputs.ts";
import type { ClusterSelector } from "../../addons/sveltos-cluster.ts";
import { valuesInTemplate } from "../../addons/template-values.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { DeployedChart, KubernetesObject } from "../../model/facts.ts";

export type Objects = readonly Partial<KubernetesObject>[];

/** Returns the objects that are named after an add-on, including the ConfigMap with its values or objects. */
export function objectsOfAddon(
  objects: Objects,
  { addon, cluster }: { addon: string; cluster?: string },
  suffix: "-values" | "-objects",
): Objects {
  const named = (wanted: string): Objects =>
    objects.filter(({ metadata, name }) => [wanted, wanted + suffix].includes(metadata?.name ?? String(name)));
  const names = cluster === undefined ? [addon] : [`${cluster}-${addon}`, `downstream-${addon}`];
  return names.map(named).find((found) => found.length > 0) ?? [];
}

export function valuesIn(object: Objects[number]): unknown {
  const ofApplicationSet = valueAt(object.spec, ["template", "spec", "source", "helm", "values"]);
  return typeof ofApplicationSet === "string" ? valuesInTemplate(ofApplicationSet) : releaseIn(object).values;
}

/** Returns the tag of a repository's image in the objects; undefined if they have none. */
export function tagIn(objects: Objects, repository: string): string | undefined {
  const [, rest = ""] = JSON.stringify(objects.map(({ spec, data }) => [spec, data])).split(`${repository}:`);
  return /^[\w.-]+(@sha256:\w+)?/.exec(rest)?.[0];
}

/** Returns the values of an add-on, and the object that has them. */
export function chartIn(
  objects: Objects,
  id: { addon: string; cluster?: string },
): Pick<DeployedChart, "values" | "resource"> {
  const resource = objectsOfAddon(objects, id, "-values").find((each) => valuesIn(each));
  return { resource, values: resource && (valuesIn(resource) as DeployedChart["values"]) };
}

/**
 * Returns the chart with which the objects deliver an add-on to a downstream cluster, if they do.
 * A Sveltos profile or ApplicationSet can be shared without selecting this cluster, so its selector is checked first.
 */
export function downstreamChart(
  objects: Objects,
  cluster: string,
  addon: string,
): ReturnType<typeof chartIn> | undefined {
  return deliveredAddons(cluster, objects).includes(addon) ? chartIn(objects, { addon, cluster }) : undefined;
}

/** Returns the add-ons whose profiles or ApplicationSets select a cluster. */
export function deliveredAddons(cluster: string, objects: Objects): string[] {
  const find = (wanted: string) => objects.find(({ kind, metadata }) => kind === wanted && metadata?.name === cluster);
  const labels = valueAt(find("TenantCluster"), ["spec", "labels"]) ?? find("Cluster")?.metadata?.labels;
  if (!labels) return [];
  return objects.flatMap((object) => {
    const name = object.metadata?.name ?? "";
    const selector = selectorOf(object);
    if (!selector || !(name.endsWith("-objects") || chartVersionIn(object))) return [];
    const { matchLabels = {}, matchExpressions = [] } = selector;
    const isOwn = name.startsWith(`${cluster}-`) && Object.values(matchLabels).includes(cluster);
    const isShared =
      name.startsWith("downstream-") &&
      Object.entries(matchLabels).every(([key, value]) => valueAt(labels, [key]) === value) &&
      !matchExpressions.some(({ operator, values }) => operator === "NotIn" && values.includes(cluster));
    if (!isOwn && !isShared) return [];
    return name.slice(`${isOwn ? cluster : "downstream"}-`.length).replace(/-objects$/, "");
  });
}

function selectorOf({ kind, spec }: Objects[number]): Partial<ClusterSelector> | undefined {
  const path = kind === "ClusterProfile" ? ["clusterSelector"] : ["generators", 0, "clusters", "selector"];
  return valueAt(spec, path) as ClusterSelector | undefined;
}
