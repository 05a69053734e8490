/** Recognizes the Helm releases and objects whose deletion uninstalls a network plugin. */
import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../config/schema-tree.ts";
import type { AddonPlan, KubernetesObject } from "../addon.ts";
import { deployedNamespaces } from "./addon-namespaces.ts";
import { knownCharts } from "./own-network.ts";

/** Names of the charts and workloads of network plugins. */
const knownNames = new Set([
  ...knownCharts,
  ..."antrea-agent calico calico-node canal kube-flannel kube-flannel-ds kube-ovn-cni kube-router".split(" "),
]);

export interface InstalledChart {
  addon: string;
  namespace: string;
  chart: string;
}

/**
 * Returns the charts that the add-ons no longer install. A change of delivery does not count, because the new delivery
 * adopts the objects.
 * @param before outputs of Helm releases, and objects
 */
export function uninstalledCharts(before: readonly object[], addons: readonly AddonPlan[]): InstalledChart[] {
  const planned = [
    ...addons.map(({ name, namespace, chart }) => ({ addon: name, namespace: namespace.name, chart: chart?.name })),
    // The user's manifests can ask Argo CD, Flux or Sveltos to install a chart.
    ...chartsIn(addons.flatMap(({ objects }) => objects)),
  ];
  return chartsIn(before).filter((chart) => !planned.some((each) => isDeepStrictEqual(each, chart)));
}

/** @param marked name of the add-on that provides cni, whose chart counts whatever its name is */
export function isNetworkChart({ addon, chart }: InstalledChart, marked?: string): boolean {
  return addon === marked || knownNames.has(chart);
}

function chartsIn(resources: readonly object[]): InstalledChart[] {
  return resources.flatMap((resource) =>
    [...deployedNamespaces([resource])].flatMap(([addon, namespace]) => {
      const chart = chartNameOf(resource, resources);
      return chart === undefined ? [] : { addon, namespace, chart };
    }),
  );
}

function chartNameOf(resource: object, all: readonly object[]): string | undefined {
  const at = (path: string, of: unknown = resource) => valueAt(of, path.split(".")) as string | undefined;
  const reference = at("spec.chartRef.name");
  const registry = all.find((each) => at("kind", each) === "OCIRepository" && at("metadata.name", each) === reference);
  const place =
    at("chart")?.replace(/-v?\d+\.\d[^/]*\.tgz$/, "") ??
    at("spec.source.chart") ??
    at("spec.chart.spec.chart") ??
    (valueAt(resource, ["spec", "helmCharts", 0, "chartName"]) as string | undefined) ??
    (registry && at("spec.url", registry));
  return place?.split("/").at(-1);
}

/** @param isMarked whether the object belongs to the add-on that provides cni */
export function isNetworkObject(
  { apiVersion, kind, metadata, spec }: Partial<KubernetesObject>,
  isMarked: boolean,
): boolean {
  if (kind === "Installation") return apiVersion?.startsWith("operator.tigera.io/") === true;
  // Recognizes a plugin of any name by its mount of /etc/cni, where it writes its configuration for the container
  // runtime.
  const volumes = JSON.stringify(valueAt(spec, ["template", "spec", "volumes"]) ?? []);
  if (kind === "DaemonSet" && volumes.includes('"/etc/cni')) return true;
  return (kind === "DaemonSet" || kind === "Deployment") && (isMarked || knownNames.has(metadata?.name ?? ""));
}
