import type { AddonPlan, Chart, Values } from "../../addons/addon.ts";
import type { ClusterFacts, KubernetesObject } from "../../model/facts.ts";

/** A cluster that has no stack, and gets its add-ons through the cluster of this stack. */
export interface ManagedCluster {
  name: string;
  /** With the versions of its charts. */
  facts: ClusterFacts;
  /** With placeholders for the values that differ between clusters. */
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
  /** All else that the stack's own cluster runs for it. The core only searches it for images. */
  services: unknown;
}

/** The Helm release of a `HelperChart`, which runs in the stack's own cluster. */
export interface HelperRelease {
  name: string;
  namespace: string;
  chart: Chart;
  values: Values;
  /** Names it in messages. */
  title: string;
}

/** Returns the chart of a helper in the form of an add-on, for the code that selects versions. */
export function helperAsAddon({
  chart,
  values,
}: HelperRelease): Pick<AddonPlan, "name" | "chart" | "values" | "objects"> {
  return { name: chart.name, chart, values, objects: [] };
}
