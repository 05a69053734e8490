import type { AddonPlan, Chart, Values } from "../../addons/addon.ts";
import type { ClusterFacts, KubernetesObject } from "../../model/facts.ts";

/** A downstream cluster: it has no stack, and gets its add-ons through the cluster of this stack. */
export interface ManagedCluster {
  name: string;
  /** Its facts, which include the versions of its charts. */
  facts: ClusterFacts;
  /** Its add-ons, with placeholders for the values that differ between clusters. */
  addons: readonly AddonPlan[];
  /** Each placeholder with the cluster's value, in the order in which they must be replaced. */
  placeholders: readonly (readonly [placeholder: string, value: string])[];
  /** The annotations from which templates read those values. */
  annotations: Readonly<Record<string, string>>;
  /** The keys below `orrery:cluster` whose `addons` apply to it. Its own come first, and take precedence. */
  settingsKeys: readonly [own: string[], ...common: string[][]];
  /** The objects in the stack's own cluster that deliver its add-ons. Several clusters can share them. */
  deliveredBy: readonly KubernetesObject[];
  helpers: readonly HelperRelease[];
  /**
   * Everything else that the stack's own cluster runs for it. Outside its feature, this is only searched for images.
   */
  services: unknown;
}

/** A Helm release that runs in the stack's own cluster on behalf of a downstream cluster. */
export interface HelperRelease {
  name: string;
  namespace: string;
  chart: Chart;
  values: Values;
  /** Its name in messages. */
  title: string;
}

/** Returns the chart of a helper in the form of an add-on, for the code that selects versions. */
export function helperAsAddon({
  chart,
  values,
}: HelperRelease): Pick<AddonPlan, "name" | "chart" | "values" | "objects"> {
  return { name: chart.name, chart, values, objects: [] };
}
