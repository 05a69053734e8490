import { featureParts } from "../../features.ts";
import type { Chart, ClusterFacts, ExpectedSecret, KubernetesObject, Values } from "../addon.ts";
import type { Delivery } from "../delivery/delivery.ts";

/**
 * The additions that a feature (a folder in src/features) makes to all add-ons. The feature's own add-ons are the files
 * in its folder `addons`.
 */
export interface Addons {
  /** The charts that it installs without an add-on. */
  charts?: readonly HelperChart[];
  /**
   * Changes or extends the objects of an add-on or of its Sveltos template, and returns the result.
   * @param settings of all add-ons
   */
  objects?(objects: KubernetesObject[], facts: ClusterFacts, settings: Readonly<Values>): KubernetesObject[];
  /** Returns the Secrets that the changed objects need. */
  secrets?(objects: KubernetesObject[], settings: Readonly<Values>): ExpectedSecret[];
  /** The feature's delivery engines, such as Argo CD, which can install add-ons in place of Pulumi. */
  deliveries?: readonly Delivery[];
}

/**
 * A chart that is not an add-on: a feature installs it in the stack's own cluster, once for each managed cluster that
 * needs it.
 */
export interface HelperChart {
  /**
   * The chart with its default version. A release in `orrery:shared` can set another version under the chart's name.
   */
  chart: Chart;
  /** Returns the name of its Helm release for a managed cluster. */
  releaseName(cluster: string): string;
}

export function addonParts(): readonly Addons[] {
  return featureParts("addons");
}
