/**
 * Creates the ApplicationSet for the applications of downstream clusters. It deploys `clusters/<name>/apps` from Git,
 * as one Application or as one for each workload. Both layouts are in the same ApplicationSet, and their Applications
 * have different names and no finalizers. After a change of the layout, the new Applications therefore adopt the
 * objects, and the old ones prune nothing.
 * Source: github.com/argoproj/argo-cd, v3.2.3: applicationset/generators/merge.go (later generators override the
 * parameters of the first; keys cannot be nested, so the set does not use Go templates), git.go (`path`, `path[n]`).
 */

import type { KubernetesObject } from "../../addons/addon.ts";
import { serverSideDiff } from "../../addons/argocd.ts";
import type { AppsLayout } from "../../config/addons.ts";

const cluster = "{{path[1]}}";
const manifestFiles: readonly string[] = ["*.yaml", "*.yml", "*.json"];

/** @param isLocal whether Argo CD runs in the cluster itself; otherwise the clusters are registered by name */
export function clusterApps(
  clusters: readonly { name: string; layout: AppsLayout }[],
  { url: repoURL, revision }: { url: string; revision: string },
  isLocal: boolean,
): KubernetesObject {
  const { single = [], workloads = [] } = Object.groupBy(clusters, ({ layout }) => layout);
  const spec: ApplicationSpec = {
    project: "default",
    source: { repoURL, targetRevision: revision, path: "{{path}}" },
    destination: { name: isLocal ? "in-cluster" : cluster, namespace: "default" },
  };
  return {
    apiVersion: "argoproj.io/v1alpha1",
    kind: "ApplicationSet",
    metadata: { name: "downstream-apps", namespace: "argocd" },
    spec: {
      generators: [...wholeFolders(single, spec), ...eachWorkload(workloads, spec)],
      // Deleting the folder by mistake deletes nothing, and Argo CD cannot clean up a cluster that is being deleted.
      syncPolicy: { preserveResourcesOnDeletion: true },
      template: {
        metadata: { name: `${cluster}-apps`, annotations: { ...serverSideDiff } },
        spec: {
          ...spec,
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

interface ApplicationSpec {
  project: string;
  source: { repoURL: string; targetRevision: string; path: string };
  destination: { name: string; namespace: string };
}

type Clusters = readonly { name: string }[];

/** Returns the generator for the folder `apps`, or for its parent folder if that has a `kustomization.yaml`. */
function wholeFolders(clusters: Clusters, { source }: ApplicationSpec): object[] {
  if (clusters.length === 0) return [];
  const { repoURL, targetRevision: revision } = source;
  const paths = (file: string): object[] => clusters.map(({ name }) => ({ path: `clusters/${name}/${file}` }));
  const generators = [
    { git: { repoURL, revision, directories: paths("apps") } },
    { git: { repoURL, revision, files: paths("kustomization.yaml") } },
  ];
  return [{ merge: { mergeKeys: ["path[1]"], generators } }];
}

/** Returns the generators for the folders and the files in `apps`. */
function eachWorkload(clusters: Clusters, spec: ApplicationSpec): object[] {
  if (clusters.length === 0) return [];
  const { repoURL, targetRevision: revision } = spec.source;
  const paths = (patterns: readonly string[]): object[] =>
    clusters.flatMap(({ name }) => patterns.map((pattern) => ({ path: `clusters/${name}/apps/${pattern}` })));
  const template = (workload: string, source: object = {}): object => ({
    metadata: { name: `${cluster}-apps-${workload}` },
    spec: { ...spec, source: { ...spec.source, ...source } },
  });
  // Exclude files in subfolders, because `*` also matches slashes in the patterns for files.
  const others = paths([...manifestFiles.map((pattern) => `*/${pattern}`), "kustomization.*", ".*"]);
  const files = [...paths(manifestFiles), ...others.map((path) => ({ ...path, exclude: true }))];
  const oneFile = { directory: { include: "{{path.filename}}" } };
  return [
    { git: { repoURL, revision, directories: paths(["*"]), template: template("{{path.basenameNormalized}}") } },
    { git: { repoURL, revision, files, template: template("{{path.filenameNormalized}}", oneFile) } },
  ];
}
