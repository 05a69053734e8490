/**
 * Flux' HelmReleases during a restore. A hold makes their installation time out. Flux then stops trying, or uninstalls the
 * release with its PVCs and Secrets for the next attempt. A suspension only takes effect after the attempt that is running.
 * Source: github.com/fluxcd/helm-controller, v1.6.3: internal/reconcile/atomic_release.go, internal/action/reset.go.
 */
import { randomUUID } from "node:crypto";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { type Kubectl, listType } from "../../../../operations/clients/kubectl.ts";
import type { NamespacedObject, ObjectCondition } from "../../../../operations/clients/objects.ts";
import { mergeInto, placeOf } from "../../../../operations/clients/write-objects.ts";
import { originOf } from "../../../../operations/observed/origin.ts";

type Remediation = { remediation?: { retries?: number; remediateLastFailure?: boolean; strategy?: string } };

export type HelmRelease = NamespacedObject & {
  spec: {
    releaseName?: string;
    targetNamespace?: string;
    suspend?: boolean;
    install?: Remediation;
    upgrade?: Remediation;
    values?: unknown;
  };
  status?: { conditions?: ObjectCondition[]; history?: { status?: string }[]; lastHandledReconcileAt?: string };
};

const suspendedAnnotation = "orrery/suspended-for-restore";
const outdatedAnnotation = "orrery/has-restored-secrets";
const requestedAt = "reconcile.fluxcd.io/requestedAt";

/** Returns the Helm release that has created an object. */
export function releaseOf(object: Pick<KubernetesObject, "metadata">): string | undefined {
  return originOf(object).release?.name;
}

/** Returns whether an object is from the chart of a HelmRelease. */
export function isFromFlux(object: Pick<KubernetesObject, "metadata">): boolean {
  return originOf(object).helmRelease !== undefined;
}

export function releaseNameOf({ metadata: { name }, spec: { releaseName, targetNamespace } }: HelmRelease): string {
  return releaseName ?? (targetNamespace ? `${targetNamespace}-${name}` : name);
}

/** @param names of Helm's releases. @default all in the namespace */
export async function releasesIn(
  namespace: string,
  kubectl: Kubectl,
  names?: readonly string[],
): Promise<HelmRelease[]> {
  if (names?.length === 0) return [];
  return (await listType<HelmRelease>(kubectl, "helmreleases.helm.toolkit.fluxcd.io")).filter(
    (each) =>
      (each.spec.targetNamespace ?? each.metadata.namespace) === namespace &&
      (names?.includes(releaseNameOf(each)) ?? true),
  );
}

export function isInstalled(release: HelmRelease): boolean {
  const hasSucceeded = release.status?.history?.some(({ status }) => status === "deployed" || status === "superseded");
  return hasSucceeded === true || isReady(release);
}

/** Returns whether a failed attempt deletes the objects of a release. */
export function canUninstall(release: HelmRelease): boolean {
  const { install, upgrade } = release.spec;
  const { retries = 0, remediateLastFailure = false } = install?.remediation ?? {};
  const uninstalls = retries !== 0 || remediateLastFailure || upgrade?.remediation?.strategy === "uninstall";
  return uninstalls && !isInstalled(release);
}

/** Returns whether an attempt is running, or is about to. */
export function isAttempting(release: HelmRelease): boolean {
  const { metadata, spec, status } = release;
  const isRequested = (metadata.annotations?.[requestedAt] ?? "") !== (status?.lastHandledReconcileAt ?? "");
  return conditionOf(release, "Reconciling")?.reason === "Progressing" || (isRequested && !spec.suspend);
}

/** Returns Flux' last message about a release. */
export function reportOf(release: HelmRelease): string {
  const { namespace, name } = release.metadata;
  return `HelmRelease ${namespace}/${name}: ${conditionOf(release, "Ready")?.message ?? "it has no status"}`;
}

/** Prevents further attempts until {@link resumeReleases}. A release that its user has suspended remains so. */
export async function suspend(release: HelmRelease, kubectl: Kubectl): Promise<void> {
  if (release.spec.suspend) return;
  const metadata = { annotations: { [suspendedAnnotation]: "true" } };
  await mergeInto(kubectl, placeOf(release), { metadata, spec: { suspend: true } });
}

/** Makes {@link resumeReleases} render a chart again. Otherwise, Flux would take a restored Secret for a drift. */
export function markOutdated(release: HelmRelease, kubectl: Kubectl): Promise<void> {
  return mergeInto(kubectl, placeOf(release), { metadata: { annotations: { [outdatedAnnotation]: "true" } } });
}

/** Ends the suspensions in a namespace, and gives each release there that is not ready all its attempts again. */
export async function resumeReleases(namespace: string, kubectl: Kubectl): Promise<void> {
  for (const release of await releasesIn(namespace, kubectl)) {
    const { [suspendedAnnotation]: isOwn, [outdatedAnnotation]: isOutdated } = release.metadata.annotations ?? {};
    if (!isOwn && !isOutdated && (release.spec.suspend || isReady(release))) continue;
    const token = randomUUID();
    const annotations = {
      [suspendedAnnotation]: null,
      [outdatedAnnotation]: null,
      [requestedAt]: token,
      "reconcile.fluxcd.io/resetAt": token,
      ...(isOutdated && { "reconcile.fluxcd.io/forceAt": token }),
    };
    await mergeInto(kubectl, placeOf(release), {
      metadata: { annotations },
      ...(isOwn && { spec: { suspend: null } }),
    });
  }
}

function isReady(release: HelmRelease): boolean {
  return conditionOf(release, "Ready")?.status === "True";
}

function conditionOf({ status }: HelmRelease, wanted: string): ObjectCondition | undefined {
  return status?.conditions?.find(({ type }) => type === wanted);
}
