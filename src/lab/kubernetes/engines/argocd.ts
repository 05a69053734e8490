/**
 * Argo CD's application controller for applications with a chart, in its own and in other clusters.
 * Source: github.com/argoproj/argo-cd, 3.2: pkg/apis/application/v1alpha1/types.go (status),
 * docs/user-guide/app_deletion.md (resources are only deleted with the finalizer), docs/operator-manual/health.md.
 */
import { parse } from "yaml";
import { annotated } from "../../../model/annotated.ts";
import { groupOf } from "../../../model/facts.ts";
import type { KubernetesObject } from "../../talos/interface.ts";
import { destinationOf, onDeleteOf, trackingId } from "../gitops/application.ts";
import { annotationOf } from "../gitops/tree.ts";
import { type Engine, type Order, releaseOf } from "./delivery-engine.ts";

/** Time without progress after which a Deployment is degraded. */
const progressDeadlineSeconds = 600;

export const argocd: Engine = {
  name: "argocd",
  controller: "StatefulSet.apps/argocd/argocd-application-controller",
  type: "Application.argoproj.io",
  keepsRecords: false,
  hasTimeout: false,

  orderOf: (object) => (destinationOf(object) === undefined ? orderFor(object) : undefined),

  ownerOf(key) {
    const application = key.split("/").at(-1);
    return {
      mark(object) {
        const { apiVersion, kind, metadata } = object;
        return annotated(object, {
          [trackingId]: `${application}:${groupOf(apiVersion)}/${kind}:${metadata.namespace}/${metadata.name}`,
        });
      },
      owns: (object) => annotationOf(object, trackingId)?.startsWith(`${application}:`) ?? false,
    };
  },

  problemOf: (error) =>
    error.message.includes("not found in") || error.message.startsWith("failed to")
      ? { reason: "ComparisonError", message: `Failed to load target state: ${error.message}` }
      : { reason: "SyncError", message: `one or more objects failed to apply, reason: ${error.message}` },

  lateProblem: (order) => ({
    reason: "Degraded",
    message: `Deployment "${releaseOf(order).name}" exceeded its progress deadline`,
  }),

  statusOf(order, { phase, problem }) {
    const synced = phase === "waiting" || phase === "ready";
    const compared = problem?.reason !== "ComparisonError";
    const health =
      phase === "ready" ? "Healthy" : problem?.reason === "Degraded" ? "Degraded" : synced ? "Progressing" : "Missing";
    return {
      // Without a chart, no object is missing or unhealthy.
      health: { status: compared ? health : "Healthy" },
      sync: {
        status: !compared ? "Unknown" : synced ? "Synced" : "OutOfSync",
        revision: releaseOf(order).version,
        comparedTo: { source: order.source },
      },
      ...(problem && problem.reason !== "Degraded"
        ? { conditions: [{ type: problem.reason, message: problem.message }] }
        : {}),
    };
  },
};

/** Returns Argo CD for another cluster, with the applications that have it as their destination. */
export function argocdFor(cluster: string): Engine {
  return {
    ...argocd,
    reportsToManagementCluster: true,
    orderOf: (object) => (destinationOf(object) === cluster ? orderFor(object) : undefined),
  };
}

/** The release that an application requests, for any destination. */
function orderFor(application: KubernetesObject): Order | undefined {
  const { metadata, spec } = application;
  const { source, destination, syncPolicy = {} } = spec;
  if (typeof source?.chart !== "string") return undefined;
  const { chart, repoURL, targetRevision, helm = {} } = source;
  const createsNamespace = syncPolicy.syncOptions?.includes("CreateNamespace=true");
  return {
    release: {
      name: helm.releaseName ?? metadata.name,
      namespace: destination.namespace,
      chart,
      version: targetRevision,
      // Repositories without a scheme are registries.
      repository: repoURL.includes("://") ? repoURL : `oci://${repoURL}`,
      // The object takes precedence over the text.
      values: helm.valuesObject ?? parse(helm.values ?? "{}"),
    },
    source,
    timeoutSeconds: progressDeadlineSeconds,
    onDelete: onDeleteOf(application),
    suspended: !syncPolicy.automated,
    ...(createsNamespace ? { createNamespace: syncPolicy.managedNamespaceMetadata?.labels ?? {} } : {}),
  };
}
