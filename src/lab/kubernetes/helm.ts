import { isDeepStrictEqual } from "node:util";
import type { Values, Workload } from "../../addons/addon.ts";
import { definitionsIn } from "../../addons/delivery/chart-definitions.ts";
import { mergeValues } from "../../addons/merge.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { annotated } from "../../model/annotated.ts";
import type { KubernetesObject } from "../talos/interface.ts";
import type { ClusterApi, Connection } from "./api.ts";
import { assertKnownKinds } from "./chart-kinds.ts";
import { deleteOutdatedClass, ownStorageObjects, resizeClaims, storageObjects } from "./chart-storage.ts";
import { expectedSecrets, type LabChart, readChart } from "./charts.ts";
import { dnsTraitsOf, isSettled } from "./cluster-dns.ts";
import { documentsIn, placed } from "./documents.ts";
import { notFound } from "./errors.ts";
import { type HelmRecord, readRecord, recordOf, recordType } from "./helm-record.ts";
import { noteProvider, providerManager } from "./managers.ts";
import { mountedSecrets } from "./mounted-secrets.ts";
import { levelFor, podSecurityProblem } from "./pod-security.ts";
import { renderChart } from "./rendered-chart.ts";
import { applyRookChart } from "./rook.ts";
import { chartSelector } from "./scheduling.ts";
import { serverSideApplied } from "./server-side-apply.ts";
import { immutableProblem } from "./validation.ts";
import { setUpZitadel } from "./zitadel.ts";

/** Inputs of a release that affect the lab. */
export interface ReleaseInputs {
  name: string;
  namespace: string;
  chart: string;
  version?: string;
  /** `https://...` or `oci://...`. @default none: the chart is the path of an archive */
  repository?: string;
  values?: Values;
  timeout?: number;
  skipAwait?: boolean;
  takeOwnership?: boolean;
  maxHistory?: number;
  resetValues?: boolean;
}

export type ReleaseId = Pick<ReleaseInputs, "name" | "namespace">;

/** Owner of objects, identified by their labels and annotations. */
export interface Owner {
  mark(object: KubernetesObject): KubernetesObject;
  owns(object: KubernetesObject): boolean;
  /** Whether an upgrade leaves an object that the chart no longer has. @default as Argo CD decides */
  keeps?(object: KubernetesObject): boolean;
}

/** Result of an installation or upgrade; `failure` is the reason if it did not become ready. */
export type Outcome = {
  status: Record<string, unknown>;
  values?: Values;
  failure?: string | undefined;
};

/** Types of the objects in charts. */
const types = [
  "daemonsets",
  "deployments",
  "statefulsets",
  "persistentvolumeclaims",
  "storageclasses",
  "cephclusters",
  "cephblockpools",
  "volumesnapshotclasses",
];

/** The lab stores no objects for definitions, except this one: its chart has nothing else that shows an owner. */
const gatewayDefinition: KubernetesObject = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "gateways.gateway.networking.k8s.io" },
  spec: { group: "gateway.networking.k8s.io", versions: [] },
};

/** Time to render and apply a chart, and for pods to terminate. */
const applyMs = 3_000;
const removeMs = 10_000;

/** @throws Error if the name is in use or the namespace is missing; no release is created then */
export async function installRelease(api: ClusterApi, release: ReleaseInputs, again: () => Connection) {
  const chart = readChart(release);
  if (newestRevision(api, release)) throw new Error("cannot re-use a name that is still in use");
  if (!api.get("v1", "Namespace", release.namespace)) {
    throw new Error(`create: failed to create: ${notFound("namespaces", release.namespace).message}`);
  }
  // Helm creates the missing objects of the folder `crds`, and ignores that folder in an upgrade.
  for (const definition of definitionsIn(release.chart) as KubernetesObject[]) {
    if (!api.live(definition)) noteProvider(api, api.create(definition));
  }
  const next = await withObjects(api, release, chart);
  if (!release.takeOwnership) assertNoForeignObjects(api, release, next);
  return roll(api, release, next, 1, "pending-install", again);
}

/** @throws Error if there is no release or another operation is in progress */
export async function upgradeRelease(api: ClusterApi, given: ReleaseInputs, again: () => Connection) {
  const chart = readChart(given);
  const last = newestRevision(api, given);
  if (!last || last.status === "uninstalled") throw new Error(`"${given.name}" has no deployed releases`);
  if (last.status.startsWith("pending")) {
    throw new Error("another operation (install/upgrade/rollback) is in progress");
  }
  // Source: github.com/helm/helm, v3.20.2: pkg/action/upgrade.go (`prepareUpgrade`, `reuseValues`).
  const current = records(api, given).findLast(({ status }) => status === "deployed") ?? last;
  const keepsValues = !given.resetValues && Object.keys(given.values ?? {}).length === 0;
  const release = keepsValues ? { ...given, values: current.values } : given;
  assertSameClaims(api, release, chart);
  resizeClaims(api, chart.name, release.values ?? {}, release.namespace);
  const next = await withObjects(api, release, chart, current);
  return roll(api, release, next, last.revision + 1, "pending-upgrade", again, objectsOf(current));
}

/** Adds the objects of the chart's real files. @throws Error if Helm cannot render them */
async function withObjects(
  api: ClusterApi,
  release: ReleaseInputs,
  chart: LabChart,
  current?: HelmRecord,
): Promise<LabChart> {
  if (chart.isPacked) return chart;
  const objects = await api.world.clock.hold(renderChart(api, release, current !== undefined));
  if (!objects) assertKnownKinds(api, chart, release.values);
  return { ...chart, rendered: objects?.map((object) => placed(api, object, release.namespace)) };
}

/** Returns why the API refuses an object of a chart. */
function refusalOf(api: ClusterApi, object: KubernetesObject): string | undefined {
  const { kind, metadata } = object;
  const live = api.live(object);
  const problem = live && immutableProblem(live, object);
  return (
    problem && `cannot patch "${metadata.name}" with kind ${kind}: ${kind} "${metadata.name}" is invalid: ${problem}`
  );
}

function objectsOf({ manifest = "" }: HelmRecord): KubernetesObject[] {
  return documentsIn(manifest);
}

/** Returns the manifest of a record. The workloads of a simulated chart only have names. */
function manifestOf({ namespace, values = {} }: ReleaseInputs, chart: LabChart): string {
  const objects = chart.rendered ?? [
    ...ownStorageObjects(chart.name, values, namespace),
    ...chart.workloads(values).map(({ kind, name, namespace: own = namespace }) => ({
      apiVersion: "apps/v1",
      kind,
      metadata: { name, namespace: own },
    })),
  ];
  return objects.map((object) => `---\n${JSON.stringify(object)}\n`).join("");
}

function isKept({ metadata }: KubernetesObject): boolean {
  return metadata.annotations?.["helm.sh/resource-policy"] === "keep";
}

/** @throws Error if there is no release */
export async function uninstallRelease(api: ClusterApi, release: ReleaseInputs): Promise<void> {
  const last = newestRevision(api, release);
  if (!last) throw new Error(`uninstall: Release not loaded: ${release.name}: release: not found`);
  if (last.status === "uninstalled") {
    // Only the history exists.
    removeRecords(api, release);
    return;
  }
  const listed = objectsOf(last);
  for (const object of owned(api, helmOwner(release), listed)) {
    // An uninstallation reads the policy from the manifest, and an upgrade from the cluster.
    if (!isKept(listed.find((each) => api.live(each) === object) ?? object)) api.deleteObject(object);
  }
  await api.world.clock.sleep(removeMs);
  removeRecords(api, release);
  api.world.record("helm.uninstall", `${release.namespace}/${release.name}`);
}

/** Deletes an owner's objects, if they still have its labels and annotations. */
export function removeObjects(api: ClusterApi, owner: Owner): void {
  for (const object of owned(api, owner)) api.deleteObject(object);
}

export function removeRecords(api: ClusterApi, release: ReleaseId): void {
  for (const { name } of records(api, release)) api.delete("v1", "Secret", name, release.namespace);
}

export function newestRevision(api: ClusterApi, release: ReleaseId): HelmRecord | undefined {
  return records(api, release).at(-1);
}

export function releaseState(api: ClusterApi, release: ReleaseInputs): Outcome | undefined {
  const { name, namespace } = release;
  const last = newestRevision(api, release);
  return (
    last && {
      status: { name, namespace, revision: last.revision, status: last.status, ...last.chart },
      values: last.values,
    }
  );
}

async function roll(
  api: ClusterApi,
  release: ReleaseInputs,
  chart: LabChart,
  revision: number,
  pending: string,
  again: () => Connection,
  previous: KubernetesObject[] = [],
): Promise<Outcome> {
  const id = `${release.namespace}/${release.name}`;
  writeRevision(api, release, chart, revision, pending, providerManager);
  // If the provider is killed here, the record stays pending.
  await api.world.leave({ provider: "helm", operation: pending, token: "", subject: id });
  await api.world.clock.sleep(applyMs);
  const refusals = (chart.rendered ?? []).flatMap((object) => refusalOf(api, object) ?? []);
  if (refusals.length > 0) {
    // Helm still applies the other objects, but deletes none.
    const accepted = chart.rendered?.filter((object) => !refusalOf(api, object)) ?? [];
    applyObjects(api, accepted, helmOwner(release), previous);
    writeRevision(api, release, chart, revision, "failed", providerManager);
    return { ...(releaseState(api, release) as Outcome), failure: refusals.join(" && ") };
  }
  const workloads = applyChart(api, release, chart, helmOwner(release), previous);
  api.world.record(revision === 1 ? "helm.install" : "helm.upgrade", id, {
    chart: chart.name,
    version: chart.version,
  });
  const failure = isAwaited(release, chart) ? await wait(api, workloads, release.timeout ?? 300, again) : undefined;
  writeRevision(api, release, chart, revision, failure === undefined ? "deployed" : "failed", providerManager);
  return { ...(releaseState(api, release) as Outcome), failure };
}

/**
 * Helm does not wait for pods that can be unavailable in a rollout. On a single node, this applies to all pods of Cilium.
 * Source: github.com/cilium/cilium, v1.20.5: install/kubernetes/cilium, `maxUnavailable` of the agents and of a single
 * operator; helm.sh/helm, v3.20.2: pkg/kube/ready.go.
 */
function isAwaited({ skipAwait, values = {} }: ReleaseInputs, chart: LabChart): boolean {
  return !skipAwait && !(chart.name === "cilium" && valueAt(values, ["operator", "replicas"]) === 1);
}

/** Applies the objects of a chart. Returns the keys of its workloads. */
export function applyChart(
  api: ClusterApi,
  release: ReleaseInputs,
  chart: LabChart,
  owner = helmOwner(release),
  previous: KubernetesObject[] = [],
): string[] {
  const { namespace, values = {} } = release;
  const { rendered = [] } = chart;
  applyObjects(api, rendered, owner, previous);
  applyRookChart(api, chart, namespace);
  const storage = storageObjects(chart.name, values, namespace, owner.mark);
  const workloads = chart.workloads(values).map((workload) => {
    const bare = objectOf(workload, release, owner, api);
    const object = (chart.rendered && api.live(bare)) || bare;
    return { ...workload, object, key: api.keyFor(object) };
  });
  const keys = workloads.map(({ key }) => key);
  const present = [...keys, ...[...storage, ...rendered].map((object) => api.keyFor(object))];
  for (const old of owned(api, owner, chart.rendered ? previous : [])) {
    const stays = owner.keeps
      ? owner.keeps(old)
      : old.metadata.annotations?.["argocd.argoproj.io/sync-options"]?.includes("Prune=false");
    if (!stays && !present.includes(api.keyFor(old))) api.deleteObject(old);
  }
  for (const object of storage) {
    if (chart.name === "longhorn") deleteOutdatedClass(api, object);
    const live = api.live(object);
    // Adopts objects of another delivery. Most fields of claims and storage classes cannot change.
    if (live) Object.assign(live.metadata, mergeValues(live.metadata, object.metadata));
    else api.create(object);
    if (live?.apiVersion === "ceph.rook.io/v1") live.spec = object.spec;
    if (live?.kind === "ConfigMap") live.data = object.data;
  }
  const needsSecrets = expectedSecrets(values);
  const nodeSelector = chartSelector(chart.name, values);
  const kept = chart.name === "cluster-autoscaler" ? { values } : {};
  for (const { object, key, hostNetwork = false, ...workload } of workloads) {
    api.apply(object);
    const needsLevel = chart.level ?? (hostNetwork ? "privileged" : "baseline");
    // Running pods stay ready during a rolling restart.
    const readyAtMs = api.state.workloads[key]?.readyAtMs;
    api.state.workloads[key] = {
      hostNetwork,
      needsLevel,
      needsSecrets,
      ...kept,
      ...(nodeSelector && key === keys[0] && { nodeSelector }),
      readyAtMs,
      ...dnsTraitsOf(workload, values, chart.version),
    };
  }
  const from = workloads.find(({ name }) => name === chart.definitionsFrom);
  if (from) api.state.pendingDefinitions[from.key] = chart.definitions;
  else api.define(chart.definitions);
  if (chart.name === "zitadel") setUpZitadel(api, namespace);
  if (chart.name === "gateway-api") api.apply(owner.mark(gatewayDefinition));
  api.world.touch();
  return keys.length > 0 ? keys : startRendered(api, rendered, values);
}

function applyObjects(api: ClusterApi, objects: KubernetesObject[], owner: Owner, previous: KubernetesObject[]): void {
  for (const object of objects) {
    const live = api.live(object);
    const before = previous.find((each) => live && api.live(each) === live);
    noteProvider(api, api.apply(serverSideApplied(live, before, owner.mark(object))));
  }
}

/**
 * Simulates the pods that need a Secret or are forbidden, for a chart whose add-on lists no workloads. Returns their
 * workloads' keys.
 */
function startRendered(api: ClusterApi, rendered: KubernetesObject[], values: Values): string[] {
  const { workloads } = api.state;
  return rendered.flatMap((object) => {
    const [key, needsSecrets] = [api.keyFor(object), mountedSecrets(object, values)];
    const pod = object.apiVersion === "apps/v1" && object.spec?.replicas !== 0 && object.spec?.template?.spec;
    const isForbidden = pod && podSecurityProblem(api.state, object.metadata.namespace ?? "", pod);
    if (needsSecrets.length === 0 && !isForbidden && !workloads[key]) return [];
    const hostNetwork = object.spec?.template?.spec?.hostNetwork === true;
    workloads[key] = {
      hostNetwork,
      needsLevel: pod ? levelFor(pod) : "restricted",
      needsSecrets,
      readyAtMs: workloads[key]?.readyAtMs,
    };
    return key;
  });
}

/** Waits until all pods are ready. Returns why they are not. */
async function wait(
  api: ClusterApi,
  keys: string[],
  timeoutSeconds: number,
  again: () => Connection,
): Promise<string | undefined> {
  let unreachable: string | undefined;
  const ready = await api.world.clock.until(() => {
    unreachable = again().unreachable;
    return unreachable === undefined && keys.every((key) => isSettled(api, key));
  }, timeoutSeconds * 1000);
  return ready ? undefined : (unreachable ?? "context deadline exceeded");
}

export function writeRevision(
  api: ClusterApi,
  release: ReleaseInputs,
  chart: LabChart,
  revision: number,
  status: string,
  manager = "helm",
): void {
  for (const record of records(api, release)) {
    if (record.revision < revision && record.status === "deployed" && status === "deployed") {
      api.apply(
        recordOf(
          { ...release, values: record.values, manifest: record.manifest },
          record.chart,
          record.revision,
          "superseded",
          record.manager,
        ),
      );
    }
  }
  const described = { chart: chart.name, version: chart.version, appVersion: chart.version.replace(/^v/, "") };
  api.apply(recordOf({ ...release, manifest: manifestOf(release, chart) }, described, revision, status, manager));
  const { maxHistory: kept = 0 } = release;
  if (kept === 0 || status.startsWith("pending")) return;
  for (const record of records(api, release)) {
    if (record.revision <= revision - kept) api.delete("v1", "Secret", record.name, release.namespace);
  }
}

function records(api: ClusterApi, { name, namespace }: ReleaseId): HelmRecord[] {
  return api
    .all("secrets")
    .filter(({ type, metadata }) => {
      const { labels = {} } = metadata;
      // Helm finds them by these labels.
      const found = labels.owner === "helm" && labels.name === name;
      return found && type === recordType && metadata.namespace === namespace;
    })
    .map(readRecord)
    .sort((a, b) => a.revision - b.revision);
}

/** @param listed objects of a manifest, which can have any type */
function owned(api: ClusterApi, owner: Owner, listed: KubernetesObject[] = []): KubernetesObject[] {
  const all = [...types.flatMap((type) => api.all(type)), ...listed.flatMap((each) => api.live(each) ?? [])];
  return [...new Set(all)].filter(owner.owns);
}

/**
 * Source: github.com/kubernetes/kubernetes, pkg/apis/apps/validation/validation.go, `ValidateStatefulSetUpdate`.
 * @throws Error if the volume claims of a chart's StatefulSets would change
 */
function assertSameClaims(api: ClusterApi, { namespace, name, values = {} }: ReleaseInputs, chart: LabChart): void {
  const set = chart.workloads(values).find(({ kind }) => kind === "StatefulSet")?.name;
  if (set === undefined || !api.get("apps/v1", "StatefulSet", set, namespace)) return;
  const claims = storageObjects(chart.name, values, namespace, (object) => object);
  const isChanged = claims.some(({ kind, metadata, spec }) => {
    const present = kind === "PersistentVolumeClaim" && api.get("v1", kind, metadata.name, namespace);
    return present && !isDeepStrictEqual(present.spec.resources, spec.resources);
  });
  if (!isChanged) return;
  const allowed =
    "'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds'";
  throw new Error(
    `Helm release "${name}" failed: cannot patch "${set}" with kind StatefulSet: StatefulSet.apps "${set}" is invalid: spec: Forbidden: updates to statefulset spec for fields other than ${allowed} are forbidden`,
  );
}

export function helmOwner({ name, namespace }: ReleaseId): Owner {
  const annotations = { "meta.helm.sh/release-name": name, "meta.helm.sh/release-namespace": namespace };
  return {
    mark(object) {
      const labels = { ...object.metadata.labels, "app.kubernetes.io/managed-by": "Helm" };
      return annotated({ ...object, metadata: { ...object.metadata, labels } }, annotations);
    },
    keeps: isKept,
    owns: ({ metadata }) => Object.entries(annotations).every(([key, value]) => metadata.annotations?.[key] === value),
  };
}

export function workloadKeys({ namespace, values = {} }: ReleaseInputs, chart: LabChart): string[] {
  return chart.workloads(values).map(({ kind, name, namespace: own = namespace }) => `${kind}.apps/${own}/${name}`);
}

/** @throws Error if an object of the chart exists and does not belong to Helm; nothing is installed then */
export function assertNoForeignObjects(api: ClusterApi, release: ReleaseInputs, chart: LabChart): void {
  const owner = helmOwner(release);
  const workloads = chart
    .workloads(release.values ?? {})
    .map(({ kind, name, namespace = release.namespace }) => api.get("apps/v1", kind, name, namespace));
  for (const present of [...workloads, ...(chart.rendered ?? []).map((object) => api.live(object))]) {
    if (!present || owner.owns(present)) continue;
    const { kind, metadata } = present;
    const { name, namespace = "" } = metadata;
    throw new Error(
      `Unable to continue with install: ${kind} "${name}" in namespace "${namespace}" exists and cannot be imported into the current release: invalid ownership metadata; annotation validation error: missing key "meta.helm.sh/release-name": must be set to "${release.name}"`,
    );
  }
}

/** Returns the object to write, with the metadata of the existing one. */
function objectOf(workload: Workload, release: ReleaseInputs, owner: Owner, api: ClusterApi): KubernetesObject {
  const bare: KubernetesObject = {
    apiVersion: "apps/v1",
    kind: workload.kind,
    metadata: { name: workload.name, namespace: workload.namespace ?? release.namespace },
  };
  const { labels, annotations } = api.live(bare)?.metadata ?? {};
  return owner.mark({ ...bare, metadata: { ...bare.metadata, labels, annotations } });
}
