import { argoApplication } from "../../features/gitops/delivery/argocd.ts";
import { fluxRelease } from "../../features/gitops/delivery/flux.ts";
import { sveltosAddons, sveltosChart } from "../../features/gitops/delivery/sveltos.ts";
import type { AddonPlan, ClusterFacts, KubernetesObject } from "../addon.ts";
import { type DeliveredAddon, type DeliveredChart, deliveredBy, hasChart } from "./delivered.ts";

/** Objects that instruct an engine to install the chart of an add-on. */
export interface EngineObjects {
  /** In the order in which they are applied. The engine installs the chart because of the last one. */
  objects: KubernetesObject[];
  /** Condition of the last object once the release is ready, for the annotation `pulumi.com/waitFor`. */
  waitFor?: string;
}

/** Omits add-ons that the engine reads from Git. Pulumi itself manages namespaces, Secrets and additional objects. */
export function engineObjectsOf(addons: readonly AddonPlan[], facts: ClusterFacts): Map<string, EngineObjects> {
  const handed = new Map<string, EngineObjects>();
  for (const addon of deliveredBy("argocd", addons).filter(isHanded)) {
    handed.set(addon.name, {
      objects: [argoApplication(addon)],
      waitFor: "jsonpath={.status.health.status}=Healthy",
    });
  }
  for (const addon of deliveredBy("flux", addons).filter(isHanded)) {
    handed.set(addon.name, { objects: fluxRelease(addon), waitFor: "condition=Ready" });
  }
  for (const addon of sveltosAddons(addons)) {
    // A profile does not report its progress; a hook reads it from another object of Sveltos.
    if (hasChart(addon)) handed.set(addon.name, { objects: sveltosChart(addon, addon.afterReleases, facts) });
  }
  return handed;
}

function isHanded(addon: DeliveredAddon): addon is DeliveredChart {
  return hasChart(addon) && !addon.fromGit;
}
