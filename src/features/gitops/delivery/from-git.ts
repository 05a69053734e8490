import type { KubernetesObject } from "../../../addons/addon.ts";
import { cascade } from "./argocd.ts";

export function deletesDelivered({ kind, metadata }: KubernetesObject): boolean {
  // Argo CD adds other finalizers for the jobs of a chart. This one can end in `/background` or `/foreground`.
  const { finalizers = [] } = metadata as { finalizers?: string[] };
  if (kind === "Application") return finalizers.some((each) => each.split("/")[0] === cascade);
  return kind === "HelmRelease" && metadata.annotations?.["kustomize.toolkit.fluxcd.io/prune"] === "enabled";
}
