/**
 * Delivery `flux`: a `HelmRelease` with its source per add-on.
 * Facts, of Flux 2.6.4: github.com/fluxcd/helm-controller 1.3.0, docs/spec/v2/helmreleases.md and
 * internal/reconcile/state.go
 * (it upgrades existing releases of other tools and takes over their objects); source-controller 1.6.2,
 * docs/spec/v1/helmrepositories.md and ocirepositories.md; kustomize-controller 1.6.1, docs/spec/v1/kustomizations.md.
 */

import type { KubernetesObject } from "../../../addons/addon.ts";
import { partOf } from "../../../operations/observed/origin.ts";
import { type DeliveredAddon, type DeliveredChart, isOci } from "./delivered.ts";

/** Namespace of Flux and its objects, so that a `dependsOn` needs no namespace. */
export const fluxNamespaceName = "flux-system";

/** Interval at which Flux corrects changes in the cluster. */
const interval = "30m";

const prune = "kustomize.toolkit.fluxcd.io/prune";

/** Keeps objects in the cluster when they are deleted from the repository, because Pulumi also applies them. */
const keptByGit = { [prune]: "disabled" };

/** Overrides the earlier value that Pulumi set, so that objects deleted from Git are also deleted from the cluster. */
const ownedByGit = { [prune]: "enabled" };

type ReleaseFields =
  "name" | "chart" | "namespace" | "values" | "timeoutSeconds" | "awaited" | "fromGit" | "afterReleases";

export function fluxRelease(addon: Pick<DeliveredChart, ReleaseFields>): KubernetesObject[] {
  const { name, chart, namespace, timeoutSeconds } = addon;
  const waiting = addon.awaited ? {} : { disableWait: true };
  const oci = isOci(chart);
  const helmRelease = {
    apiVersion: "helm.toolkit.fluxcd.io/v2",
    kind: "HelmRelease",
    metadata: { ...metadataOf(name), annotations: { ...(addon.fromGit ? ownedByGit : keptByGit) } },
    spec: {
      interval,
      timeout: `${timeoutSeconds}s`,
      // By default, Flux derives another name and does not find an existing release.
      releaseName: name,
      targetNamespace: namespace,
      storageNamespace: namespace,
      maxHistory: 3,
      ...(oci
        ? { chartRef: { kind: "OCIRepository", name } }
        : {
            chart: {
              spec: {
                chart: chart.name,
                version: chart.version,
                sourceRef: { kind: "HelmRepository", name },
                interval,
              },
            },
          }),
      ...(addon.afterReleases.length > 0 ? { dependsOn: addon.afterReleases.map((other) => ({ name: other })) } : {}),
      // By default, Helm does not update existing definitions. Failed installations are not retried, because Flux
      // uninstalls the release first, which would delete adopted objects.
      install: { ...waiting, crds: "CreateReplace" },
      upgrade: { ...waiting, crds: "CreateReplace", remediation: { retries: 3 } },
      driftDetection: { mode: "enabled" },
      values: addon.values,
    },
  };
  const source = {
    apiVersion: "source.toolkit.fluxcd.io/v1",
    kind: oci ? "OCIRepository" : "HelmRepository",
    metadata: metadataOf(name),
    spec: {
      interval: "12h",
      url: oci ? `${chart.repository}/${chart.name}` : chart.repository,
      ...(oci
        ? {
            ref: { tag: chart.version },
            layerSelector: { mediaType: "application/vnd.cncf.helm.chart.content.v1.tar+gzip", operation: "copy" },
          }
        : {}),
    },
  };
  return [source, helmRelease];
}

/**
 * Returns the add-on's namespace; undefined if another object creates it. The namespace is kept when the add-on is
 * deleted from the repository, because deleting it would delete everything in it.
 */
export function fluxNamespace({ namespace, namespaceLabels }: DeliveredAddon): KubernetesObject | undefined {
  return (
    namespaceLabels && {
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name: namespace, labels: namespaceLabels, annotations: { ...keptByGit } },
    }
  );
}

/**
 * Applies the objects of an add-on from a separate folder of the repository. The chart defines their kinds, and Flux
 * applies a folder completely or not at all, so they would block the folder of the charts. A Kustomization cannot wait
 * for a HelmRelease; both retry until their dependencies exist.
 * @param which objects: those before the chart have a separate Kustomization and folder
 */
export function fluxObjects(
  { name, fromGit }: DeliveredAddon,
  path: string,
  which: "objects" | "before" = "objects",
): KubernetesObject {
  // Flux only prunes if Git alone manages the add-on. Otherwise, Pulumi deletes the objects.
  return fluxKustomization(`${name}-${which}`, path, { prune: fromGit });
}

export function fluxKustomization(
  name: string,
  path: string,
  deletion: { prune: boolean; deletionPolicy?: "Orphan" },
): KubernetesObject {
  return {
    apiVersion: "kustomize.toolkit.fluxcd.io/v1",
    kind: "Kustomization",
    metadata: metadataOf(name),
    spec: {
      interval,
      retryInterval: "1m",
      path: `./${path}`,
      ...deletion,
      sourceRef: { kind: "GitRepository", name: fluxNamespaceName },
    },
  };
}

function metadataOf(name: string): KubernetesObject["metadata"] {
  return { name, namespace: fluxNamespaceName, labels: { ...partOf } };
}
