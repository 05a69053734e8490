/** Finalizers keep a deleted object until they are removed. */
import type { KubernetesObject } from "../talos/interface.ts";

/** The garbage collector removes this one when the dependents are gone. */
export const foregroundDeletion = "foregroundDeletion";

/** The API server removes this one from a CRD when its custom resources are gone. */
export const definitionCleanup = "customresourcecleanup.apiextensions.k8s.io";

/** The lab's controllers do the work of these finalizers after the object is gone. */
const simulated = /finalizer\.argocd\.argoproj\.io|^finalizers\.fluxcd\.io$|^kubernetes\.io\/pvc?-protection$/;

export function finalizersOf({ metadata }: KubernetesObject): string[] {
  return (metadata.finalizers ?? []) as string[];
}

/** Returns whether a finalizer keeps an object from being removed. */
export function isHeld(object: KubernetesObject): boolean {
  return finalizersOf(object).some((finalizer) => !simulated.test(finalizer));
}
