/**
 * Delivery `argocd`: an `Application` per add-on.
 *
 * Source: github.com/argoproj/argo-cd, 3.6: docs/user-guide/helm.md (chart sources, `valuesObject`, OCI repositories are
 * written without scheme), docs/user-guide/sync-options.md (`CreateNamespace`, `managedNamespaceMetadata`,
 * `SkipDryRunOnMissingResource`), docs/user-guide/sync-waves.md, docs/operator-manual/health.md. The same fields are in
 * 3.2, which the catalogue pins.
 */

import type { KubernetesObject } from "../../../addons/addon.ts";
import { engineNamespace, serverSideDiff } from "../../../addons/argocd.ts";
import type { Chart } from "../../../addons/charts/archive.ts";
import { hasRemoteSchema } from "../../../addons/delivery/remote-schemas.ts";
import { annotated } from "../../../model/annotated.ts";
import { isPruneDisabled } from "../../../operations/observed/gitops-objects.ts";
import { partOf } from "../../../operations/observed/origin.ts";
import { type DeliveredAddon, type DeliveredChart, isOci } from "./delivered.ts";

export const automated = { prune: true, selfHeal: true } as const;

/**
 * While Pulumi also applies the objects, deleting them from the repository must not delete them from the cluster: the
 * add-on may have moved to another delivery. When Git takes over, the option must be set explicitly to override
 * Pulumi's earlier value.
 */
const prune = ({ fromGit }: DeliveredAddon) => `Prune=${fromGit}`;

/** Finalizer that deletes an Application's resources with the Application. */
export const cascade = "resources-finalizer.argocd.argoproj.io";

/**
 * The `Application` of an add-on. While Pulumi also applies it, it has no finalizer: a deleted Application leaves its
 * objects in place, so that another delivery can take over. Deleting it therefore does not remove a disabled add-on. If
 * Git alone manages the add-on, deleting it from the repository removes it.
 */
export function argoApplication(addon: DeliveredChart): KubernetesObject {
  const { chart, namespaceLabels, fromGit } = addon;
  return {
    apiVersion: "argoproj.io/v1alpha1",
    kind: "Application",
    metadata: {
      name: addon.name,
      namespace: engineNamespace,
      labels: { ...partOf },
      ...(fromGit ? { finalizers: [cascade] } : {}),
      annotations: {
        ...serverSideDiff,
        "argocd.argoproj.io/sync-options": prune(addon),
        "argocd.argoproj.io/sync-wave": String(waveOf(addon)),
      },
    },
    spec: {
      project: "default",
      source: {
        repoURL: isOci(chart) ? chart.repository.slice("oci://".length) : chart.repository,
        chart: chart.name,
        targetRevision: chart.version,
        helm: { releaseName: addon.name, valuesObject: addon.values, ...schemaOptions(chart) },
      },
      destination: { server: "https://kubernetes.default.svc", namespace: addon.namespace },
      syncPolicy: {
        automated: { ...automated },
        ...(namespaceLabels ? { managedNamespaceMetadata: { labels: namespaceLabels } } : {}),
        // Custom resource definitions exceed the size limit of the annotation that client-side apply uses.
        syncOptions: [...(namespaceLabels ? ["CreateNamespace=true"] : []), "ServerSideApply=true"],
        retry: { limit: 10, backoff: { duration: "15s", factor: 2, maxDuration: "5m" } },
      },
    },
  };
}

/** Returns the additional objects of an add-on, in the waves around its chart. */
export function argoObjects(addon: DeliveredAddon): KubernetesObject[] {
  const wave = waveOf(addon);
  // A user's manifest can protect its object, such as a volume.
  const pruneOf = (object: KubernetesObject): string =>
    isPruneDisabled("argocd", object) ? "Prune=false" : prune(addon);
  return [
    ...addon.objectsBefore.map((object) => inWave(object, wave - 1, pruneOf(object))),
    // An add-on that nothing waits for needs manual steps to become ready.
    ...addon.objects.map((object) => inWave(object, addon.awaited ? wave + 1 : wave, pruneOf(object))),
  ];
}

/** Adds a sync wave to an object. Skips the dry run, which fails until the definition of its kind exists. */
export function inWave(object: KubernetesObject, wave: number, ...options: string[]): KubernetesObject {
  return annotated(object, {
    "argocd.argoproj.io/sync-options": [...options, "SkipDryRunOnMissingResource=true"].join(","),
    "argocd.argoproj.io/sync-wave": String(wave),
  });
}

/**
 * Returns the sync wave of an add-on. Every step has two waves: one for the charts, and one for objects that need them.
 * Objects before the charts are in the last wave of the previous step, when all their dependencies exist.
 */
function waveOf({ step, beforeApplications }: DeliveredAddon): number {
  // The user's objects are in wave 0 by default, which does not end while one of them is held.
  return step * 2 - (beforeApplications ? 100 : 0);
}

/** Returns further keys for `helm` in the source of an Application. Source: argoproj/argo-cd, v3.6.7: upgrading/3.5-3.6.md. */
export function schemaOptions(chart: Chart): { skipSchemaValidation?: true } {
  return hasRemoteSchema(chart) ? { skipSchemaValidation: true } : {};
}
