/**
 * Reads whether Argo CD and Flux have applied the rendered files.
 * Source: github.com/argoproj/argo-cd, pkg/apis/application/v1alpha1/types.go (`ApplicationStatus`);
 * github.com/fluxcd/kustomize-controller, docs/spec/v1/kustomizations.md (revisions, "Triggering a reconcile").
 */
import { posix } from "node:path";
import { groupOf, type KubernetesObject } from "../../../model/facts.ts";
import { repositoryName } from "../../../model/repository-name.ts";
import { engineTypes } from "../../../operations/clients/custom-objects.ts";
import { fieldManager, type Kubectl, listType } from "../../../operations/clients/kubectl.ts";
import { idOfObject, readersIn, readerWith } from "../../../operations/observed/gitops-objects.ts";
import { labelOf, unreadyOf } from "../../../operations/observed/platform/readiness.ts";
import type { SeenObject } from "../../../operations/observed/platform/types.ts";

const sources = "gitrepositories.source.toolkit.fluxcd.io";

/** An Application, a Kustomization, or the GitRepository of one. */
type Reader = SeenObject & {
  spec: {
    source?: { repoURL: string; path?: string; directory?: { include?: string; exclude?: string } };
    sourceRef?: { name: string; namespace?: string };
    path?: string;
    url?: string;
  };
  status?: {
    sync?: { status?: string; revision?: string };
    operationState?: { phase?: string; message?: string; syncResult?: { revision?: string } };
    resources?: { status?: string; requiresPruning?: boolean }[];
    lastAppliedRevision?: string;
    lastAttemptedRevision?: string;
  };
};

export interface SyncGoal {
  /** Folders with the rendered files. */
  folders: readonly string[];
  /** Files for which Argo CD or Flux only needs to have fetched the commit. Files that neither reads are ignored. */
  read: readonly string[];
  /** Files that Argo CD or Flux must have applied. */
  applied: readonly string[];
  leaving: readonly { object: KubernetesObject; isPruned: boolean }[];
}

export interface Commit {
  /** Host and path of its repository. */
  name: string;
  /** Returns whether another commit has the same files in some folders. */
  hasSameFiles(commit: string, folders: readonly string[]): Promise<boolean>;
}

/** Returns what is missing until the goal is reached. A later commit with the same rendered files counts too. */
export async function unsynced(kubectl: Kubectl, clone: Commit, goal: SyncGoal): Promise<string[]> {
  const { applications, kustomizations } = await readersOf(kubectl, clone);
  const isCurrent = (revision = ""): Promise<boolean> => clone.hasSameFiles(revision.replace(/.*:/, ""), goal.folders);
  const all = [...applications, ...kustomizations];
  const missing: string[] = [];
  for (const [reader, paths] of Map.groupBy([...goal.read, ...goal.applied], (path) => readerOf(path, all))) {
    const needed = paths.find((path) => goal.applied.includes(path));
    if (!reader) {
      if (needed) missing.push(`no Application or Kustomization reads ${needed}`);
      continue;
    }
    const {
      sync,
      operationState: last,
      resources = [],
      lastAppliedRevision,
      lastAttemptedRevision,
    } = reader.status ?? {};
    const isRead = sync?.status !== "Unknown" && (await isCurrent(sync?.revision ?? lastAttemptedRevision));
    // A successful sync of this commit is enough, because an object that a controller changes stays out of sync.
    const isApplied = sync
      ? resources.every((each) => each.status !== "OutOfSync" || each.requiresPruning) ||
        (last?.phase === "Succeeded" && (await isCurrent(last.syncResult?.revision)))
      : await isCurrent(lastAppliedRevision);
    if (isRead && (isApplied || !needed)) continue;
    const reason = unreadyOf(reader)?.reason ?? (last?.phase === "Running" ? last.message : undefined);
    // Git deletes a folder with its last file. Argo CD reports that as an error, and applies nothing.
    if (!needed && reason?.includes("app path does not exist")) continue;
    missing.push(
      `the ${labelOf(reader)} has not ${isRead ? "applied" : "read"} the commit${reason ? `: ${reason}` : ""}`,
    );
  }
  if (missing.length > 0) return missing;
  const lists = [...readersIn("argocd", applications as never), ...readersIn("flux", kustomizations as never)];
  for (const { object, isPruned } of goal.leaving) {
    const remains = readerWith(object, lists) || (isPruned && (await isUninstalling(kubectl, object)));
    if (remains) missing.push(`the ${labelOf(object)} is not removed yet`);
  }
  return missing;
}

/**
 * Returns whether a pruned object still exists. These kinds remain until their chart is uninstalled or their machines
 * are deleted, and `up` must not delete their credentials before that.
 */
async function isUninstalling(kubectl: Kubectl, object: KubernetesObject): Promise<boolean> {
  if (!["Application", "HelmRelease", "Cluster", "TenantCluster"].includes(object.kind)) return false;
  const isTenant = object.kind === "TenantCluster";
  const each = isTenant ? { ...object, apiVersion: "cluster.x-k8s.io/v1beta2", kind: "Cluster" } : object;
  const live = await listType<KubernetesObject>(kubectl, `${each.kind.toLowerCase()}s.${groupOf(each.apiVersion)}`);
  return live.map(idOfObject).includes(idOfObject(each));
}

/** Makes Argo CD and Flux fetch the repository now, instead of at their next poll. */
export async function requestSync(kubectl: Kubectl, clone: Commit, paths: readonly string[]): Promise<void> {
  const { applications, repositories } = await readersOf(kubectl, clone);
  const annotate = (
    type: string,
    { metadata: { name, namespace = "" } }: Reader,
    annotations: object,
  ): Promise<string> =>
    kubectl(
      "patch",
      type,
      name,
      "--namespace",
      namespace,
      "--type",
      "merge",
      "--patch",
      JSON.stringify({ metadata: { annotations } }),
      fieldManager,
    );
  for (const each of new Set(paths.flatMap((path) => readerOf(path, applications) ?? [])))
    await annotate(engineTypes.argocd, each, { "argocd.argoproj.io/refresh": "normal" });
  for (const each of repositories)
    await annotate(sources, each, { "reconcile.fluxcd.io/requestedAt": new Date().toISOString() });
}

async function readersOf(
  kubectl: Kubectl,
  { name }: Commit,
): Promise<Record<"applications" | "kustomizations" | "repositories", Reader[]>> {
  const list = (type: string): Promise<Reader[]> => listType(kubectl, type);
  const isOwn = ({ spec }: Reader): boolean => repositoryName(spec.source?.repoURL ?? spec.url ?? "") === name;
  const repositories = (await list(sources)).filter(isOwn);
  const all = repositories.length > 0 ? await list("kustomizations.kustomize.toolkit.fluxcd.io") : [];
  const kustomizations = all.filter(({ spec: { sourceRef }, metadata: { namespace } }) =>
    repositories.some(
      ({ metadata }) => metadata.name === sourceRef?.name && metadata.namespace === (sourceRef.namespace ?? namespace),
    ),
  );
  return { applications: (await list(engineTypes.argocd)).filter(isOwn), kustomizations, repositories };
}

/** Returns the Application or Kustomization that applies a file. If several match, the innermost folder wins. */
function readerOf(path: string, readers: readonly Reader[]): Reader | undefined {
  const found = readers.flatMap((reader) => {
    const { source, path: folder = source?.path } = reader.spec;
    const file = posix.relative(`/${folder ?? ""}`, `/${path}`);
    const { include, exclude } = source?.directory ?? {};
    // In Argo CD's patterns, a star also matches slashes.
    const matches = (pattern: string): boolean =>
      posix.matchesGlob(file.replaceAll("/", ":"), pattern.replaceAll("/", ":"));
    const isLeftOut = file.startsWith("../") || (include && !matches(include)) || (exclude && matches(exclude));
    return isLeftOut ? [] : { reader, depth: file.length };
  });
  return found.sort((a, b) => a.depth - b.depth)[0]?.reader;
}
