import { featureParts } from "../../features.ts";
import type { Chart, ClusterFacts, ExpectedSecret, KubernetesObject, Values } from "../addon.ts";
import type { Delivery } from "../delivery/delivery.ts";

/** A feature's additions to all add-ons. Its own add-ons are the files in its folder `addons`. */
export interface Addons {
  /** The charts that it installs without an add-on. */
  charts?: readonly HelperChart[];
  /** Returns the objects of any add-on or template, changed or with further ones. @param settings of all add-ons */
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
  /** With its default version. A release can name another one under the name of the chart. */
  chart: Chart;
  /** Returns the name of its Helm release for a managed cluster. */
  releaseName(cluster: string): string;
}

export function addonParts(): readonly Addons[] {
  return featureParts("addons");
}
