/**
 * Tells the health check how to read one delivery method: the way in which an add-on gets into the cluster, either
 * directly from Pulumi or through an "engine" (Argo CD, Flux or Sveltos). The rest of `Delivery` is in
 * `src/addons/delivery/delivery.ts`.
 */
import { featureParts } from "../../../features.ts";
import type { Unready } from "./conditions.ts";
import type { ObjectName, SeenObject } from "./types.ts";

export interface DeliveryStatus {
  /** Name of the method in a stack file. The add-on that installs its engine has the same name. */
  name: string;
  /** True if Pulumi installs the chart itself, as a Helm release in the state. Otherwise, an engine in the cluster does. */
  isByPulumi?: true;
  /** Returns the object in which the engine reports on the chart of an add-on. */
  chartReport?(addon: string): ObjectName;
  /** Returns the objects in which the engine can report on the non-chart objects of an add-on that only Git manages. */
  gitReports?(addon: string): ObjectName[];
  /**
   * Readiness rules for the engine's own kinds, by `<apiVersion> <Kind>`. Other kinds are judged by their conditions.
   */
  readiness?: Readonly<Record<string, (object: SeenObject) => Unready | undefined>>;
  /** True if the engine neither reports nor restores a deleted workload. */
  overlooksDeletions?: true;
  /** The next step for a chart that differs from the stack file, if `up` would not apply it again. */
  driftHint?: string;
}

/** Pulumi installs a Helm release, so none of the members for an engine apply. */
const direct: DeliveryStatus = { name: "direct", isByPulumi: true };

/** Returns all deliveries, beginning with `direct`. */
export function deliveryStatuses(): DeliveryStatus[] {
  const parts = featureParts<{ deliveries?: readonly DeliveryStatus[] }>("addons");
  return [direct, ...parts.flatMap(({ deliveries = [] }) => deliveries)];
}

/** Returns the delivery with this name; for an unknown name, one without any of the optional members. */
export function deliveryStatus(name = ""): DeliveryStatus {
  // Handle `direct` first, so that no optional feature has to be loaded for it.
  return name === direct.name ? direct : (deliveryStatuses().find((each) => each.name === name) ?? { name });
}
