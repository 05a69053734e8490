/**
 * Argo CD's application controller for applications with a folder in a Git repository: manifests, or a chart whose
 * templates only use values.
 * Source: github.com/argoproj/argo-cd, v3.2.3: controller/appcontroller.go (`autoSync`), controller/state.go
 * (conditions, resources), docs/user-guide/sync-waves.md, sync-options.md, auto_sync.md, app_deletion.md,
 * operator-manual/health.md; gitops-engine, pkg/sync/sync_context.go (a wave begins when the previous one is healthy;
 * objects are pruned last).
 */
import type { Repositories } from "../../git/repositories.ts";
import { parseDuration } from "../../talos/duration.ts";
import type { KubernetesObject } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { pathOf, referenceTo } from "../fields.ts";
import { groupVersionOf } from "../kinds.ts";
import type { ObjectReference } from "../state.ts";
import {
  destinationOf,
  hasOption,
  isFromFolder,
  namespaceOf,
  neverMatches,
  onDeleteOf,
  trackingId,
  trackingIdOf,
  treeOf,
  wavesOf,
} from "./application.ts";
import { generateApplications } from "./application-sets.ts";
import {
  annotationOf,
  changedBy,
  drop,
  find,
  forgetGone,
  gitStateOf,
  isDue,
  put,
  remove,
  stale,
  track,
} from "./tree.ts";

/** Interval between polls of a repository, without jitter: `timeout.reconciliation`. */
const refreshMs = 120_000;

/** Returns the API of another cluster that Argo CD can reach; undefined if it cannot. */
export type Destinations = (cluster: string) => ClusterApi | undefined;

/** Polls the repositories and syncs differences. */
export function syncFromGit(api: ClusterApi, repositories: Repositories | undefined, destinations: Destinations): void {
  if (api.runs("Deployment.apps/argocd/argocd-applicationset-controller")) {
    generateApplications(api, repositories);
  }
  if (!repositories || !api.runs("StatefulSet.apps/argocd/argocd-application-controller")) return;
  const applications = api.all("applications.argoproj.io").filter(isFromFolder);
  for (const application of applications) {
    const cluster = destinationOf(application);
    const target = cluster === undefined ? api : destinations(cluster);
    if (target) reconcile(api, application, repositories, target);
    else {
      const message = `application destination can't be resolved: there are no clusters with this name: ${cluster}`;
      showUnknown(api, application, { type: "InvalidSpecError", message });
    }
  }
  forgetGone(api, "Application.argoproj.io/", applications);
}

/** Removes the annotation that requests a poll, and returns whether the application had it. */
function takeRefreshRequest(api: ClusterApi, application: KubernetesObject): boolean {
  const { metadata } = api.live(application) ?? application;
  const { "argocd.argoproj.io/refresh": request, ...others } = metadata.annotations ?? {};
  if (request !== undefined) metadata.annotations = others;
  return request !== undefined;
}

function showUnknown(
  api: ClusterApi,
  application: KubernetesObject,
  condition: { type: string; message: string },
  revision?: string,
  tracked: readonly ObjectReference[] = [],
): void {
  api.setStatus(application, {
    health: { status: condition.type === "ComparisonError" ? "Healthy" : "Unknown" },
    sync: { status: "Unknown", ...(revision ? { revision } : {}) },
    conditions: [condition],
    ...(tracked.length > 0 && {
      resources: tracked.map((each) => ({ ...resourceOf(each), status: "Unknown", requiresPruning: true })),
    }),
  });
}

/**
 * Reconciles an application.
 * @param home cluster with the application
 * @param api destination cluster
 */
function reconcile(home: ClusterApi, object: KubernetesObject, repositories: Repositories, api: ClusterApi): void {
  const { world } = home;
  const state = gitStateOf(home, object);
  const { source, syncPolicy: policy = {} } = object.spec;
  const { limit = 5 } = policy.retry ?? {};
  const maxRetries = limit < 0 ? Number.POSITIVE_INFINITY : limit;
  state.onDelete = onDeleteOf(object);

  const mustPoll = takeRefreshRequest(home, object) || isDue(world, state, refreshMs);
  const mustRetry = state.retryAtMs !== undefined && world.clock.nowMs >= state.retryAtMs;
  if (!mustPoll && !mustRetry && !state.syncing && state.seen === api.state.revision) return;
  if (mustPoll) refresh();
  const desired = target();
  if (!desired) return;
  const before = new Map(earlier().map((each) => [pathOf(each), each]));
  const differing = () => desired.filter((each) => changedBy(api, each, before.get(pathOf(each))));
  if (canSync(desired, differing())) sync(desired, before, differing());
  state.seen = api.state.revision;
  showSync(desired, [...differing(), ...desired.filter((each) => neverMatches(object, each))]);
  world.touch();

  /** Polls the repository. A running operation keeps its commit; a retry can use a new one. */
  function refresh(): void {
    state.lastPollMs = world.clock.nowMs;
    world.touch();
    let commit: string;
    try {
      commit = repositories.commitOf(source.repoURL, source.targetRevision ?? "HEAD");
    } catch (error) {
      state.problem = { reason: "ComparisonError", message: (error as Error).message };
      return;
    }
    if (state.problem?.reason === "ComparisonError") state.problem = undefined;
    if (commit === state.commit || state.syncing || (state.retryAtMs !== undefined && !policy.retry?.refresh)) return;
    state.commit = commit;
    Object.assign(state, { failures: 0, retryAtMs: undefined, problem: undefined, syncing: false });
  }

  /** Desired objects; undefined while they are unknown. */
  function target(): KubernetesObject[] | undefined {
    try {
      if (state.problem?.reason === "ComparisonError") throw new Error(state.problem.message);
      return treeOf(object, String(state.commit), repositories, api);
    } catch (error) {
      state.seen = api.state.revision;
      const message = `Failed to load target state: ${(error as Error).message}`;
      showUnknown(home, object, { type: "ComparisonError", message }, state.commit, gone([]));
      return undefined;
    }
  }

  function earlier(): KubernetesObject[] {
    try {
      return state.applied ? treeOf(object, state.applied, repositories, api) : [];
    } catch {
      // The history was rewritten, or the repository has changed.
      return [];
    }
  }

  /** Returns objects of this application that are no longer in the repository. */
  function gone(desired: readonly KubernetesObject[]): ObjectReference[] {
    // The annotation alone makes an object part of an application, even if another tool has written it.
    const wanted = new Set(desired.map((each) => annotationOf(each, trackingId)));
    for (const live of Object.values(api.state.objects)) {
      const id = annotationOf(live, trackingId);
      if (id && !wanted.has(id) && id === trackingIdOf(object, live)) track(state, live);
    }
    const left = stale(state, desired);
    const own = left.filter((each) =>
      annotationOf(find(api, each), trackingId)?.startsWith(`${object.metadata.name}:`),
    );
    drop(
      state,
      left.filter((each) => !own.includes(each)),
    );
    return own;
  }

  /** Whether an automated sync continues or starts. */
  function canSync(desired: readonly KubernetesObject[], differing: readonly KubernetesObject[]): boolean {
    const { automated } = policy;
    if (!automated) return false;
    if (state.syncing) return true;
    if (differing.length + toPrune(desired).length === 0) {
      for (const object of desired) track(state, object);
      state.applied = state.commit;
      return false;
    }
    if ((state.failures ?? 0) > maxRetries) return false;
    if (state.retryAtMs !== undefined && world.clock.nowMs < state.retryAtMs) return false;
    if (state.applied === state.commit && !automated.selfHeal) return false;
    if (desired.length === 0 && !automated.allowEmpty) {
      const message = `Skipping sync attempt to ${state.commit}: auto-sync will wipe out all resources`;
      state.problem = { reason: "SyncError", message };
      return false;
    }
    return true;
  }

  function sync(
    desired: readonly KubernetesObject[],
    before: ReadonlyMap<string, KubernetesObject>,
    differing: readonly KubernetesObject[],
  ): void {
    // If the commit was already applied, only changed objects are synced.
    const tasks = state.applied === state.commit ? differing : desired;
    const unknown = tasks.find(
      (object) =>
        !api.kinds.find(object.apiVersion, object.kind) && !hasOption(object, "SkipDryRunOnMissingResource=true"),
    );
    if (unknown) {
      const { group } = groupVersionOf(unknown.apiVersion);
      fail(
        `one or more synchronization tasks are not valid: The Kubernetes API could not find ${group}/${unknown.kind} for requested resource ${unknown.metadata.namespace ?? ""}/${unknown.metadata.name}. Make sure the "${unknown.kind}" CRD is installed on the destination cluster.`,
      );
      return;
    }
    createNamespace();
    for (const wave of wavesOf(tasks)) {
      const failures = wave.flatMap((object) => {
        try {
          if (put(api, state, object, before.get(pathOf(object)))) world.record("argocd.sync", pathOf(object));
          return [];
        } catch (error) {
          return [(error as Error).message];
        }
      });
      if (failures.length > 0) {
        fail(`one or more objects failed to apply, reason: ${failures.join(", ")}`);
        return;
      }
      const waiting = wave.find((object) => healthOf(object) !== "Healthy");
      if (waiting && healthOf(waiting) === "Degraded") {
        fail(`one or more synchronization tasks completed unsuccessfully: ${pathOf(waiting)} is degraded`);
        return;
      }
      state.syncing = waiting !== undefined;
      if (waiting) {
        const { group } = groupVersionOf(waiting.apiVersion);
        const message = `waiting for healthy state of ${group}/${waiting.kind}/${waiting.metadata.name}`;
        state.problem = { reason: "Running", message };
        return;
      }
    }
    const pruned = toPrune(desired);
    // Waves are pruned in reverse, each after the objects of the one before no longer exist.
    const waves = wavesOf(pruned.flatMap((each) => find(api, each) ?? []));
    for (const wave of waves.toReversed()) {
      for (const each of wave) prune(each);
      state.syncing = wave !== waves[0] && wave.some((each) => api.live(each));
      if (state.syncing) return;
    }
    drop(state, pruned);
    const done = { applied: state.commit, syncing: false, failures: 0 };
    Object.assign(state, { ...done, retryAtMs: undefined, problem: undefined });
  }

  function prune(live: KubernetesObject): void {
    remove(api, referenceTo(live));
    if (policy.syncOptions?.includes("PrunePropagationPolicy=background")) return;
    const held = live.kind === "Cluster" ? api.live(live) : undefined;
    if (held) held.metadata.finalizers = ["foregroundDeletion"];
  }

  function toPrune(desired: readonly KubernetesObject[]): ObjectReference[] {
    return policy.automated?.prune ? gone(desired).filter((each) => !hasOption(find(api, each), "Prune=false")) : [];
  }

  function fail(message: string): void {
    const { duration = "5s", factor = 2, maxDuration = "3m" } = policy.retry?.backoff ?? {};
    const failures = (state.failures ?? 0) + 1;
    const waitMs = Math.min(
      (parseDuration(duration) ?? 5000) * factor ** (failures - 1),
      parseDuration(maxDuration) ?? 180_000,
    );
    const again = failures <= maxRetries;
    Object.assign(state, { failures, syncing: false, problem: { reason: "SyncError", message } });
    state.retryAtMs = again ? world.clock.nowMs + waitMs : undefined;
  }

  function createNamespace(): void {
    const namespace = namespaceOf(object);
    if (!policy.syncOptions?.includes("CreateNamespace=true") || api.get("v1", "Namespace", namespace)) return;
    const { labels = {} } = policy.managedNamespaceMetadata ?? {};
    api.create({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace, labels } });
  }

  /**
   * Health of an object: applications report it, workloads are healthy when their pods run, and all other objects when
   * they exist.
   */
  function healthOf(desired: KubernetesObject): string {
    const live = api.live(desired);
    if (!live) return "Missing";
    if (live.kind === "Application") {
      // The health check of the add-on argocd.
      const { health, sync } = live.status ?? {};
      return health?.status === "Healthy" && sync?.status === "Unknown"
        ? "Degraded"
        : (health?.status ?? "Progressing");
    }
    const key = api.keyFor(live);
    return !api.state.workloads[key] || api.runs(key) ? "Healthy" : "Progressing";
  }

  function showSync(desired: readonly KubernetesObject[], differing: readonly KubernetesObject[]): void {
    const toDelete = gone(desired);
    const outOfSync = differing.length + toDelete.length > 0;
    const all = desired.map((object) => healthOf(object));
    const worst = ["Unknown", "Degraded", "Missing", "Progressing"].find((health) => all.includes(health));
    const failed = state.problem?.reason === "SyncError";
    home.setStatus(object, {
      health: { status: worst ?? "Healthy" },
      sync: { status: outOfSync ? "OutOfSync" : "Synced", revision: state.commit },
      resources: [
        ...desired.map((object) => ({
          ...resourceOf(referenceTo(object)),
          status: differing.includes(object) ? "OutOfSync" : "Synced",
        })),
        ...toDelete.map((object) => ({ ...resourceOf(object), status: "OutOfSync", requiresPruning: true })),
      ],
      ...(failed ? { conditions: [{ type: "SyncError", message: state.problem?.message }] } : {}),
    });
  }
}

function resourceOf({ apiVersion, kind, name, namespace }: ObjectReference): Record<string, string> {
  const { group, version } = groupVersionOf(apiVersion);
  return { ...(group === "" ? {} : { group }), version, kind, ...(namespace === undefined ? {} : { namespace }), name };
}
