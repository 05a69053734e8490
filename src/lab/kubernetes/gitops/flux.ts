/**
 * Flux' source-controller for Git repositories, and its kustomize-controller for folders of plain manifests, without `kustomization.yaml`, dependencies and health
 * checks.
 *
 * Source: github.com/fluxcd/source-controller, v1.6.2: internal/controller/gitrepository_controller.go (reasons,
 * artifact of unavailable repositories), docs/spec/v1/gitrepositories.md; github.com/fluxcd/kustomize-controller, v1.6.1: internal/controller/kustomization_controller.go (reasons,
 * inventory, what is deleted with the object), docs/spec/v1/kustomizations.md (intervals,
 * `kustomize.toolkit.fluxcd.io/prune`); fluxcd/cli-utils, pkg/object/objmetadata.go (ids in the inventory);
 * fluxcd/pkg/ssa, manager_apply.go (namespaces and definitions first; nothing of a stage is applied when the dry run of
 * one of it fails), patch.go with the options of kustomization_controller.go (fields of managers whose names begin with
 * `kubectl` go with each apply).
 */

import { mergeValues } from "../../../addons/merge.ts";
import { ManifestError, manifestsIn } from "../../git/manifests.ts";
import { GitError, type Repositories } from "../../git/repositories.ts";
import { parseDuration } from "../../talos/duration.ts";
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import { policyRefusal } from "../admission-policies.ts";
import type { ClusterApi } from "../api.ts";
import { ApiError } from "../errors.ts";
import { condition, pathOf } from "../fields.ts";
import { groupVersionOf } from "../kinds.ts";
import type { GitState, Problem } from "../state.ts";
import { annotationOf, drop, find, forgetGone, gitStateOf, inNamespace, isDue, put, remove, stale } from "./tree.ts";

const sourceApi = "source.toolkit.fluxcd.io/v1";
const group = "kustomize.toolkit.fluxcd.io";

/** Delay before an object that waits for another one is checked again. */
const requeueMs = 30_000;

/** Makes Flux poll its repositories and apply their content. */
export function applyFromGit(api: ClusterApi, repositories: Repositories): void {
  if (api.runs("Deployment.apps/flux-system/source-controller")) {
    for (const object of api.all("gitrepositories.source.toolkit.fluxcd.io")) checkOut(api, object, repositories);
  }
  if (!api.runs("Deployment.apps/flux-system/kustomize-controller")) return;
  const objects = api.all(`kustomizations.${group}`);
  for (const object of objects) reconcile(api, object, repositories);
  forgetGone(api, `Kustomization.${group}/`, objects);
}

/** Polls the branch of a repository if it is due. */
function checkOut(api: ClusterApi, object: KubernetesObject, repositories: Repositories): void {
  const { spec, metadata } = object;
  const state = gitStateOf(api, object);
  if (spec.suspend === true || !isDue(api.world, state, durationOf(spec.interval, 60_000))) return;
  state.lastPollMs = api.world.clock.nowMs;
  const branch = spec.ref?.branch ?? "master";
  const secret = spec.secretRef?.name;
  let problem: Problem | undefined;
  if (secret && !api.get("v1", "Secret", secret, metadata.namespace)) {
    const message = `failed to get secret '${metadata.namespace}/${secret}': secrets "${secret}" not found`;
    problem = { reason: "AuthenticationFailed", message };
  } else {
    try {
      state.commit = repositories.commitOf(spec.url, `refs/heads/${branch}`);
    } catch (error) {
      if (!(error instanceof GitError)) throw error;
      // The last artifact is kept, and Kustomizations continue with it.
      const message = `failed to checkout and determine revision: unable to clone '${spec.url}': ${error.message}`;
      problem = { reason: "GitOperationFailed", message };
    }
  }
  const revision = state.commit && `${branch}@sha1:${state.commit}`;
  const done = { reason: "Succeeded", message: `stored artifact for revision '${revision}'` };
  api.setStatus(object, {
    observedGeneration: object.metadata.generation,
    conditions: [condition("Ready", !problem, problem ?? done)],
    ...(revision ? { artifact: { revision } } : {}),
  });
}

function reconcile(api: ClusterApi, object: KubernetesObject, repositories: Repositories): void {
  const { spec } = object;
  const state = gitStateOf(api, object);
  state.onDelete = spec.prune === true && spec.suspend !== true && spec.deletionPolicy !== "Orphan" ? "remove" : "keep";
  if (spec.suspend === true) return;
  const { nowMs } = api.world.clock;
  const { kind, name, namespace = object.metadata.namespace } = spec.sourceRef;
  const source = api.get(sourceApi, kind, name, namespace);
  const commit = source && api.state.git?.[api.keyFor(source)]?.commit;
  const waits = state.retryAtMs !== undefined && nowMs < state.retryAtMs;
  if (waits && commit === state.commit) return;
  state.commit = commit;
  const interval = durationOf(spec.interval, 60_000);
  const problem = source && commit ? applyTree(api, object, state, source, repositories) : withoutSource(spec, source);
  state.problem = problem;
  const retry = problem?.reason === "ArtifactFailed" ? requeueMs : durationOf(spec.retryInterval, interval);
  state.retryAtMs = nowMs + (problem ? retry : interval);
  const branch = source?.status?.artifact?.revision ?? "";
  const done = { reason: "ReconciliationSucceeded", message: `Applied revision: ${branch}` };
  api.setStatus(object, {
    observedGeneration: object.metadata.generation,
    conditions: [condition("Ready", !problem, problem ?? done)],
    lastAttemptedRevision: branch,
    lastAppliedRevision: problem ? object.status?.lastAppliedRevision : branch,
    inventory: {
      entries: state.objects.map(({ apiVersion, kind, name, namespace = "" }) => {
        const { group: own, version } = groupVersionOf(apiVersion);
        return { id: `${namespace}_${name}_${own}_${kind}`, v: version };
      }),
    },
  });
  api.world.touch();
}

function withoutSource({ sourceRef: { kind, name } }: Yaml, source: KubernetesObject | undefined) {
  const message = source
    ? "Source artifact not found, retrying in 30s"
    : `unable to get source '${kind}/${name}': ${kind.toLowerCase()}.source.toolkit.fluxcd.io "${name}" not found`;
  return { reason: "ArtifactFailed", message };
}

/** Applies all objects of a folder, or returns why none was applied. */
function applyTree(
  api: ClusterApi,
  object: KubernetesObject,
  state: GitState,
  source: KubernetesObject,
  repositories: Repositories,
) {
  const { path = "./", prune = false } = object.spec;
  const { name, namespace = "" } = object.metadata;
  const owner = { [`${group}/name`]: name, [`${group}/namespace`]: namespace };
  const filesAt = (commit = "") => repositories.files(source.spec.url, commit, path);
  const treeAt = (commit?: string) =>
    manifestsIn(filesAt(commit)).map((each) => {
      const metadata = { ...each.metadata, labels: { ...each.metadata.labels, ...owner } };
      return inNamespace(api, { ...each, metadata }, "default");
    });
  if (filesAt(state.commit).size === 0) {
    const message = `kustomization path not found: stat ${path}: no such file or directory`;
    return { reason: "ArtifactFailed", message };
  }
  let desired: KubernetesObject[];
  try {
    desired = treeAt(state.commit);
  } catch (error) {
    if (!(error instanceof ManifestError)) throw error;
    return { reason: "BuildFailed", message: `failed to decode Kubernetes YAML from ${error.message}` };
  }
  // Fields of the last applied version are deleted if they are no longer desired.
  let before = new Map<string, KubernetesObject>();
  try {
    if (state.applied) before = new Map(treeAt(state.applied).map((each) => [pathOf(each), each]));
  } catch {
    // The history was rewritten, or the repository has changed.
  }
  for (const stage of stages(desired)) {
    for (const each of stage) {
      const refused = refusal(api, each) ?? (api.live(each) ? undefined : policyRefusal(api, each));
      if (refused) return { reason: "ReconciliationFailed", message: `${pathOf(each)} dry-run failed: ${refused}` };
    }
    for (const each of stage) {
      if (annotationOf(each, `${group}/ssa`) === "IfNotPresent" && api.live(each)) continue;
      const fields = api.takeFromKubectl(each);
      const earlier = before.get(pathOf(each));
      const owned = fields ? (mergeValues(earlier ?? {}, fields) as KubernetesObject) : earlier;
      try {
        put(api, state, each, owned);
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        return { reason: "ReconciliationFailed", message: `${pathOf(each)} apply failed: ${error.message}` };
      }
    }
  }
  const gone = stale(state, desired);
  if (prune) {
    for (const each of gone) {
      if (annotationOf(find(api, each), `${group}/prune`) !== "disabled") remove(api, each);
    }
  }
  drop(state, gone);
  state.applied = state.commit;
  return undefined;
}

function stages(objects: readonly KubernetesObject[]): KubernetesObject[][] {
  const isFirst = ({ kind }: KubernetesObject) => kind === "Namespace" || kind === "CustomResourceDefinition";
  return [objects.filter(isFirst), objects.filter((object) => !isFirst(object))];
}

/** Returns the API's error for an object; undefined if it would be accepted. */
function refusal(api: ClusterApi, object: KubernetesObject): string | undefined {
  try {
    api.keyFor(object);
  } catch (error) {
    return (error as Error).message;
  }
  const { namespace } = object.metadata;
  return namespace === undefined || api.get("v1", "Namespace", namespace)
    ? undefined
    : `namespaces "${namespace}" not found`;
}

function durationOf(text: unknown, otherwise: number): number {
  return typeof text === "string" ? (parseDuration(text) ?? otherwise) : otherwise;
}
