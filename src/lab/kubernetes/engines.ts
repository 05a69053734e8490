import { isDeepStrictEqual } from "node:util";
import { sha256 } from "../../util/checksums.ts";
import type { Repositories } from "../git/repositories.ts";
import type { KubernetesObject } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";
import { assertKnownKinds } from "./chart-kinds.ts";
import { findChart } from "./charts.ts";
import { isSettled } from "./cluster-dns.ts";
import { argocd } from "./engines/argocd.ts";
import type { Engine, Order } from "./engines/delivery-engine.ts";
import { flux } from "./engines/flux.ts";
import { sveltos } from "./engines/sveltos.ts";
import { removeOldSummaries } from "./engines/sveltos-profiles.ts";
import { notFound } from "./errors.ts";
import { makeSecrets } from "./external-secrets.ts";
import { referenceTo } from "./fields.ts";
import { type Destinations, syncFromGit } from "./gitops/argocd.ts";
import { applyFromGit } from "./gitops/flux.ts";
import { remove } from "./gitops/tree.ts";
import { applyChart, removeObjects, removeRecords, workloadKeys } from "./helm.ts";
import { serverSideApplied } from "./server-side-apply.ts";
import type { DeliveryState, ObjectReference } from "./state.ts";

const engines: readonly Engine[] = [argocd, flux, sveltos];

/** Time for an engine to detect an object, download its chart and render it. */
const fetchMs = 8_000;

/**
 * Runs the delivery engines of a cluster, as of the current time. They install charts in the same way as Pulumi's
 * releases. An engine whose controller does not run does nothing.
 * @param repositories for engines; if undefined, they ignore objects that use Git
 * @param destinations other clusters that Argo CD deploys manifests to
 */
export function deliver(
  api: ClusterApi,
  repositories?: Repositories,
  destinations: Destinations = () => undefined,
): void {
  makeSecrets(api);
  if (repositories) applyFromGit(api, repositories);
  syncFromGit(api, repositories, destinations);
  for (const engine of engines) {
    if (!api.runs(engine.controller)) continue;
    runJob(api, engine);
    run(api, engine, api);
  }
  if (api.runs(sveltos.controller)) removeOldSummaries(api);
}

/**
 * Runs the job of an engine's chart when it is due. An upgrade of the chart resets the workload's state, so the job
 * runs again.
 */
function runJob(api: ClusterApi, { job, controller: key }: Engine): void {
  const controller = api.state.workloads[key];
  if (!job || !controller || controller.jobDone) return;
  if (api.world.clock.nowMs < (controller.readyAtMs ?? 0) + job.afterMs) return;
  job.run(api);
  controller.jobDone = true;
}

/**
 * Runs an engine of the management cluster for a cluster that it manages.
 * @param home the management cluster, which contains the engine's objects
 */
export function deliverInto(api: ClusterApi, engine: Engine, home: ClusterApi): void {
  if (home.runs(engine.controller)) run(api, engine, home);
}

function run(api: ClusterApi, engine: Engine, home: ClusterApi): void {
  const present = new Set<string>();
  const all = home.all(engine.type);
  for (const object of all) {
    const order = engine.orderOf(object, api, all);
    if (!order) continue;
    const key = home.keyFor(object);
    present.add(key);
    const state = stateOf(api, key, object, order);
    advance(api, engine, key, order, state);
    if (home === api || engine.reportsToManagementCluster) {
      const status = engine.statusOf(order, state, api.world.clock.nowMs);
      if ("observedGeneration" in status) status.observedGeneration = object.metadata.generation;
      home.setStatus(object, status);
    }
    if (engine.reportOf) report(home, state, engine.reportOf(object, order, state));
  }
  forget(api, engine, present, home);
}

/** Hashes of specifications, which are new objects after every write. */
const hashes = new WeakMap<object, { values: unknown; hash: string }>();

function hashOf(spec: object, values: unknown): string {
  const known = hashes.get(spec);
  if (known && isDeepStrictEqual(known.values, values)) return known.hash;
  const hash = sha256(JSON.stringify([spec, values]));
  hashes.set(spec, { values, hash });
  return hash;
}

function stateOf(api: ClusterApi, key: string, object: KubernetesObject, order: Order): DeliveryState {
  api.state.deliveries ??= {};
  const spec = hashOf(object.spec, order.sources ?? order.release?.values);
  const before = api.state.deliveries[key];
  if (before?.spec === spec) {
    before.onDelete = order.onDelete;
    return before;
  }
  const started: DeliveryState = {
    spec,
    phase: "fetching",
    sinceMs: api.world.clock.nowMs,
    workloads: before?.workloads ?? [],
    release: order.release && { name: order.release.name, namespace: order.release.namespace },
    claim: before?.claim,
    objects: before?.objects,
    onDelete: order.onDelete,
  };
  api.state.deliveries[key] = started;
  api.world.touch();
  return started;
}

function advance(api: ClusterApi, engine: Engine, key: string, order: Order, state: DeliveryState): void {
  const elapsedMs = api.world.clock.nowMs - state.sinceMs;
  if (order.suspended || state.phase === "failed") return;
  if (state.phase === "fetching" && elapsedMs >= fetchMs) {
    const problem = order.blocked?.(api, state) ?? place(api, engine, key, order, state);
    if (!isDeepStrictEqual(problem, state.problem)) api.world.touch();
    state.problem = problem;
    if (problem) return;
    Object.assign(state, { phase: "waiting", sinceMs: api.world.clock.nowMs });
    api.world.record(`${engine.name}.apply`, nameOf(key, order.release));
  }
  if (state.phase === "fetching") return;
  const ready = state.workloads.every((key) => isSettled(api, key));
  const late = !ready && state.phase === "waiting" && elapsedMs >= order.timeoutSeconds * 1000;
  if (late) {
    state.problem = engine.lateProblem?.(order) ?? engine.problemOf(new Error("context deadline exceeded"), order);
  }
  const phase = ready ? "ready" : late && engine.hasTimeout ? "failed" : "waiting";
  if (phase === state.phase) return;
  if (ready) state.problem = undefined;
  Object.assign(state, { phase, sinceMs: api.world.clock.nowMs });
  api.world.touch();
}

/** Installs a chart or applies objects. Returns why that failed. */
function place(api: ClusterApi, engine: Engine, key: string, order: Order, state: DeliveryState) {
  try {
    if (order.release) {
      const { release, createNamespace: labels } = order;
      const { chart, version, repository, namespace: name } = release;
      const found = findChart(chart, version, repository);
      if (!api.get("v1", "Namespace", name)) {
        if (!labels) throw notFound("namespaces", name);
        api.create({ apiVersion: "v1", kind: "Namespace", metadata: { name, labels } });
      }
      assertKnownKinds(api, found, release.values);
      const isAdopted = engine.beforeInstall?.(api, release, found) === false;
      state.workloads = isAdopted
        ? workloadKeys(release, found)
        : applyChart(api, release, found, engine.ownerOf(key, release));
    }
    const objects = order.objects?.() ?? [];
    order.beforeApply?.(objects, api);
    let stale = state.objects ?? [];
    for (const object of objects) {
      // The engines apply on the server, so a database keeps what its restore has written.
      const live = api.live(object);
      const isRestored = live?.metadata.annotations?.["orrery/restored-from"] !== undefined;
      const put = referenceTo(api.apply(isRestored ? serverSideApplied(live, undefined, object) : object));
      state.objects = [...(state.objects ?? []).filter((other) => !isSame(other, put)), put];
      stale = stale.filter((other) => !isSame(other, put));
    }
    if (engine.deletesStale && stale.length > 0) {
      for (const object of stale) remove(api, object);
      state.objects = state.objects?.filter((object) => !stale.includes(object));
    }
    return undefined;
  } catch (error) {
    return engine.problemOf(error as Error, order);
  }
}

function isSame(one: ObjectReference, other: ObjectReference): boolean {
  return one.kind === other.kind && one.name === other.name && one.namespace === other.namespace;
}

/** Deletes or keeps the resources of objects that were deleted or no longer deploy anything. */
function forget(api: ClusterApi, engine: Engine, present: ReadonlySet<string>, home: ClusterApi): void {
  for (const [key, state] of Object.entries(api.state.deliveries ?? {})) {
    if (!key.startsWith(`${engine.type}/`) || present.has(key)) continue;
    delete api.state.deliveries?.[key];
    if (state.onDelete === "remove") {
      if (state.release) {
        removeObjects(api, engine.ownerOf(key, state.release));
        if (engine.keepsRecords) removeRecords(api, state.release);
      }
      for (const object of state.objects ?? []) remove(api, object);
      api.world.record(`${engine.name}.remove`, nameOf(key, state.release));
    }
    if (state.report) remove(home, state.report);
    api.world.touch();
  }
}

/** Updates the object that reports an order's status. */
function report(api: ClusterApi, state: DeliveryState, object: KubernetesObject): void {
  const present = api.live(object);
  if (present && isDeepStrictEqual([present.spec, present.status], [object.spec, object.status])) return;
  state.report = referenceTo(api.apply(object));
}

/** Returns `namespace/release`, or the object's own name. */
function nameOf(key: string, release: { name: string; namespace: string } | undefined): string {
  return release ? `${release.namespace}/${release.name}` : (key.split("/").at(-1) as string);
}
