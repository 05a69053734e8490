/**
 * The applications of downstream clusters: `clusters/<name>/apps` in a Git repository, built with Kustomize if that
 * folder or the one above has a `kustomization.yaml`.
 * Source: github.com/argoproj/argo-cd, v3.2.3: applicationset/generators/merge.go (later generators override the
 * parameters of the first; keys cannot be nested, so the set does not use Go templates), git.go (`path`, `path[n]`).
 */
import type { KubernetesObject } from "../../addon.ts";
import { serverSideDiff } from "../../delivery/argocd.ts";

/** @param isLocal whether Argo CD runs in the cluster itself; otherwise the clusters are registered by name */
export function clusterApps(
  clusters: readonly string[],
  { url: repoURL, revision }: { url: string; revision: string },
  isLocal: boolean,
): KubernetesObject {
  const paths = (file: string) => clusters.map((name) => ({ path: `clusters/${name}/${file}` }));
  const cluster = "{{path[1]}}";
  const generators = [
    { git: { repoURL, revision, directories: paths("apps") } },
    { git: { repoURL, revision, files: paths("kustomization.yaml") } },
  ];
  return {
    apiVersion: "argoproj.io/v1alpha1",
    kind: "ApplicationSet",
    metadata: { name: "downstream-apps", namespace: "argocd" },
    spec: {
      generators: [{ merge: { mergeKeys: ["path[1]"], generators } }],
      // Deleting the folder by mistake deletes nothing, and Argo CD cannot clean up a cluster that is being deleted.
      syncPolicy: { preserveResourcesOnDeletion: true },
      template: {
        metadata: { name: `${cluster}-apps`, annotations: { ...serverSideDiff } },
        spec: {
          project: "default",
          source: { repoURL, targetRevision: revision, path: "{{path}}" },
          destination: { name: isLocal ? "in-cluster" : cluster, namespace: "default" },
          syncPolicy: {
            automated: { prune: true, selfHeal: true },
            syncOptions: ["ServerSideApply=true"],
            // Retries until the add-ons of a new cluster have defined their kinds.
            retry: { limit: -1, refresh: true, backoff: { duration: "15s", factor: 2, maxDuration: "2m" } },
          },
        },
      },
    },
  };
}
