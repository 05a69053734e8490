/**
 * The attempts of Flux to install a user's chart. The lab has one such chart, `lab-application`: a PVC, a Secret with a
 * password that it generates unless the Secret exists, and a pod that writes a file into an empty volume.
 *
 * Source: github.com/fluxcd/helm-controller, v1.6.3: internal/reconcile/atomic_release.go (a failed installation is
 * uninstalled in the same reconciliation, unless it was the last attempt), internal/action/reset.go,
 * internal/controller/helmrelease_controller.go (`suspend` is only read at the start); github.com/helm/helm, v3.18.6:
 * pkg/action/validate.go (adoption).
 */
import { randomUUID } from "node:crypto";
import { parseDuration } from "../../talos/duration.ts";
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { ApiError } from "../errors.ts";
import { volumeFiles } from "../volsync.ts";

const nameAnnotation = "meta.helm.sh/release-name";

export function isApplication({ spec }: KubernetesObject): boolean {
  return spec.chart?.spec?.chart === "lab-application";
}

export function installApplications(api: ClusterApi): void {
  for (const release of api.all("helmreleases.helm.toolkit.fluxcd.io").filter(isApplication)) {
    const status: Yaml = structuredClone(release.status ?? { installFailures: 0 });
    if (status.attemptSinceMs === undefined) begin(api, release, status);
    else proceed(api, release, status);
    api.setStatus(release, status);
  }
}

function begin(api: ClusterApi, release: KubernetesObject, status: Yaml): void {
  const { metadata, spec } = release;
  if (spec.suspend) return;
  const [requested, reset] = ["requestedAt", "resetAt"].map(
    (key) => metadata.annotations?.[`reconcile.fluxcd.io/${key}`],
  );
  const isReset = reset === requested && requested !== status.lastHandledReconcileAt;
  if (isReset || status.lastAttemptedGeneration !== metadata.generation) status.installFailures = 0;
  if (requested) status.lastHandledReconcileAt = requested;
  status.lastAttemptedGeneration = metadata.generation;
  if (status.history || isExhausted(release, status)) return;
  status.attemptSinceMs = api.world.clock.nowMs;
  status.conditions = [
    { type: "Reconciling", status: "True", reason: "Progressing" },
    { type: "Ready", status: "Unknown", message: "Running 'install' action" },
  ];
  const problem = objectsOf(release)
    .map((object) => adopt(api, object))
    .find(Boolean);
  if (problem) fail(api, release, status, problem);
}

function proceed(api: ClusterApi, release: KubernetesObject, status: Yaml): void {
  const { timeout = "5m", values = {} } = release.spec;
  const startedAtMs = start(api, release);
  const { nowMs } = api.world.clock;
  if (startedAtMs !== undefined && nowMs >= startedAtMs + (values.startSeconds ?? 0) * 1000) {
    delete status.attemptSinceMs;
    Object.assign(status, { history: [{ status: "deployed" }], conditions: [{ type: "Ready", status: "True" }] });
  } else if (nowMs >= status.attemptSinceMs + (parseDuration(timeout) ?? 0)) {
    fail(api, release, status, "context deadline exceeded");
  }
}

/** Returns when the pod has started; undefined if it cannot. */
function start(api: ClusterApi, release: KubernetesObject): number | undefined {
  const pod = podOf(release);
  const { name, namespace } = pod.metadata;
  const volume = api.get("v1", "PersistentVolumeClaim", name, namespace)?.spec.volumeName;
  if (!api.live(pod)) {
    const status = { phase: "Running", startedAtMs: api.world.clock.nowMs };
    if (!volume || refusalOf(() => api.create({ ...pod, status }))) return undefined;
    const files = volumeFiles(api.world);
    if (Object.keys(files[volume] ?? {}).length === 0) files[volume] = { settings: "first start" };
  }
  return api.live(pod)?.status.startedAtMs;
}

function fail(api: ClusterApi, release: KubernetesObject, status: Yaml, message: string): void {
  delete status.attemptSinceMs;
  status.installFailures += 1;
  const isLast = isExhausted(release, status);
  status.conditions = [
    isLast
      ? { type: "Stalled", status: "True", reason: "RetriesExceeded" }
      : { type: "Reconciling", status: "True", reason: "ProgressingWithRetry" },
    { type: "Ready", status: "False", reason: "InstallFailed", message },
  ];
  if (!isLast) for (const object of [podOf(release), ...objectsOf(release)]) api.deleteObject(object);
}

function isExhausted({ spec }: KubernetesObject, { installFailures }: Yaml): boolean {
  const retries = spec.install?.remediation?.retries ?? 0;
  return retries >= 0 && installFailures > retries;
}

/** Returns why Helm cannot create or adopt an object. */
function adopt(api: ClusterApi, object: KubernetesObject): string | undefined {
  const live = api.live(object);
  if (!live) return refusalOf(() => api.create(object));
  const what = `${object.kind} "${object.metadata.name}"`;
  if (live.metadata.annotations?.[nameAnnotation] !== object.metadata.annotations?.[nameAnnotation])
    return `${what} exists and cannot be imported into the current release`;
  const wanted = object.spec?.storageClassName;
  return wanted && wanted !== live.spec.storageClassName ? `${what} is invalid: spec is immutable` : undefined;
}

function refusalOf(request: () => unknown): string | undefined {
  try {
    request();
    return undefined;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return error.message;
  }
}

function objectsOf({ metadata: { name, namespace = "" }, spec }: KubernetesObject): KubernetesObject[] {
  const metadata = {
    name,
    namespace,
    labels: { "app.kubernetes.io/managed-by": "Helm", "helm.toolkit.fluxcd.io/name": name },
    annotations: { [nameAnnotation]: name, "meta.helm.sh/release-namespace": namespace },
  };
  const storageClassName = spec.values?.persistence?.storageClass;
  return [
    { apiVersion: "v1", kind: "Secret", metadata, stringData: { password: randomUUID() } },
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: { storageClassName } },
  ];
}

function podOf({ metadata: { name, namespace } }: KubernetesObject): KubernetesObject {
  const metadata = { name, namespace, ownerReferences: [{ kind: "ReplicaSet" }] };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata,
    spec: { volumes: [{ persistentVolumeClaim: { claimName: name } }] },
  };
}
