/** Recognizes the Helm releases and objects whose deletion uninstalls a network plugin. */
import { valueAt } from "../config/schema-tree.ts";
import type { AddonPlan, KubernetesObject } from "./addon.ts";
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
 * Returns the charts of network plugins, with any delivery.
 * @param resources outputs of Helm releases, and objects
 * @param marked add-on that provides cni, whatever its chart is
 */
export function networkCharts(resources: readonly object[], marked?: string): InstalledChart[] {
  return resources.flatMap((resource) =>
    [...deployedNamespaces([resource])].flatMap(([addon, namespace]) => {
      const chart = chartNameOf(resource, resources);
      return chart !== undefined && (addon === marked || knownNames.has(chart)) ? { addon, namespace, chart } : [];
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

/** Another delivery takes the objects over, so it can change. */
export function isPlannedChart({ addon, namespace, chart }: InstalledChart, addons: readonly AddonPlan[]): boolean {
  return addons.some((each) => each.name === addon && each.namespace.name === namespace && each.chart?.name === chart);
}

/** @param isMarked whether the object belongs to the add-on that provides cni */
export function isNetworkObject({ apiVersion, kind, metadata }: Partial<KubernetesObject>, isMarked: boolean): boolean {
  if (kind === "Installation") return apiVersion?.startsWith("operator.tigera.io/") === true;
  return (kind === "DaemonSet" || kind === "Deployment") && (isMarked || knownNames.has(metadata?.name ?? ""));
}
