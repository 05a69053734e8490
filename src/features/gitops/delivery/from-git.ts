import type { AddonPlan, KubernetesObject } from "../../../addons/addon.ts";
import { deliveredBy, hasChart } from "../../../addons/delivery/delivered.ts";
import { argoApplication, cascade } from "./argocd.ts";
import { fluxRelease } from "./flux.ts";

/** Returns the objects that only Git manages. Pulumi always manages namespaces and Secrets itself. */
export function ownedByGit(addons: readonly AddonPlan[]): KubernetesObject[] {
  const handed = [
    ...deliveredBy("argocd", addons).map((addon) => [addon, hasChart(addon) ? [argoApplication(addon)] : []] as const),
    ...deliveredBy("flux", addons).map((addon) => [addon, hasChart(addon) ? fluxRelease(addon) : []] as const),
  ];
  return handed
    .filter(([{ fromGit }]) => fromGit)
    .flatMap(([{ objectsBefore, objects }, chart]) => [...objectsBefore, ...chart, ...objects]);
}

export function deletesDelivered({ kind, metadata }: KubernetesObject): boolean {
  // Argo CD adds other finalizers for the jobs of a chart. This one can end in `/background` or `/foreground`.
  const { finalizers = [] } = metadata as { finalizers?: string[] };
  if (kind === "Application") return finalizers.some((each) => each.split("/")[0] === cascade);
  return kind === "HelmRelease" && metadata.annotations?.["kustomize.toolkit.fluxcd.io/prune"] === "enabled";
}

export function objectId({ apiVersion, kind, metadata }: KubernetesObject): string {
  return [apiVersion, kind, metadata.namespace ?? "", metadata.name].join(" ");
}
