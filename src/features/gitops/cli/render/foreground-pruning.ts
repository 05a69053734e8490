/**
 * Finds machines that the user's own Argo CD would delete without a drain. By default, it prunes in the foreground, and
 * Kubernetes then deletes a Machine and its VM at the same time.
 * Source: github.com/argoproj/argo-cd, v3.4.4: controller/sync.go.
 */
import { pruneInBackground } from "../../../../catalogue/argocd/argocd.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { type GitReader, idOfObject, placeOf } from "../../../../operations/observed/gitops-objects.ts";

export function ownsMachines({ kind, apiVersion }: KubernetesObject): boolean {
  return kind === "TenantCluster" || (/^(Cluster|MachineDeployment)$/.test(kind) && apiVersion.includes(".x-k8s.io/"));
}

/** @param pruned the objects that a commit removes, and that own machines */
export function foregroundProblem(
  pruned: readonly KubernetesObject[],
  applications: readonly GitReader[],
): string | undefined {
  for (const { name, prunable, syncOptions } of applications) {
    const object = pruned.find((each) => prunable.has(idOfObject(each)));
    if (object && !syncOptions?.includes(pruneInBackground))
      return `the ${name} would delete the VMs of the ${object.kind} ${placeOf(object)} without draining them or checking their volumes; add ${pruneInBackground} to its spec.syncPolicy.syncOptions, then run the same command again`;
  }
  return undefined;
}
