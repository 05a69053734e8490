import type { AddonPlan, ClusterFacts, KubernetesObject } from "../addon.ts";
import { deliveries, type EngineObjects } from "./delivery.ts";

/**
 * Returns the objects that make Argo CD, Flux or Sveltos install each chart, by add-on. Omits add-ons that they read
 * from Git. Pulumi itself manages namespaces, Secrets and additional objects.
 */
export function engineObjectsOf(addons: readonly AddonPlan[], facts: ClusterFacts): Map<string, EngineObjects> {
  return new Map(deliveries().flatMap((delivery) => delivery.chartObjects?.(addons, facts) ?? []));
}

/** Returns the objects that only Git manages. Pulumi always manages namespaces and Secrets itself. */
export function ownedByGit(addons: readonly AddonPlan[]): KubernetesObject[] {
  return deliveries().flatMap((delivery) => delivery.ownedByGit?.(addons) ?? []);
}

export function objectId({ apiVersion, kind, metadata }: KubernetesObject): string {
  return [apiVersion, kind, metadata.namespace ?? "", metadata.name].join(" ");
}
