/**
 * Common parts of the add-ons for Istio. In ambient mode Istio consists of four charts of one version, installed in
 * this order: CRDs, control plane, CNI plugin and ztunnel, the proxy of each node.
 */

import { chartVersionFor } from "../../addons/addon.ts";

const istioVersion = chartVersionFor("kubernetes", { "1.32": "1.31.6", "1.33": "1.32.2" });

/**
 * Values of the webhook that validates Istio's resources, in the two charts that contain it. By default, its failure
 * policy is `Ignore` until istiod changes it to `Fail`, which Argo CD or Flux would keep reverting.
 */
export const istioValidation = { base: { validationFailurePolicy: "Fail" } } as const;

/** Registry of the images. Some versions of the charts default to a registry that the project has retired. */
export const istioImages = { hub: "docker.io/istio" } as const;

/** @param chart name of the chart, and its folder in Istio's repository */
export function istioEntry({ name, folder }: { name: string; folder: string }, ...sources: string[]) {
  return {
    sources: [
      `https://github.com/istio/istio, release-1.29 and release-1.31: manifests/charts/${folder}: values.yaml, templates/, files/profile-ambient.yaml`,
      "https://istio.io/latest/news/releases/: the announcement of each minor version has its Kubernetes versions",
      "https://istio.io/latest/docs/ambient/install/helm/: order of the charts",
      "https://github.com/istio/istio/issues/61467: where charts and images are published",
      ...sources,
    ],
    chart: { repository: "https://blob.istio.io/istio-release/charts", name, version: istioVersion },
    kubernetes: {
      "1.29": { from: "1.31", to: "1.35" },
      "1.30": { from: "1.32", to: "1.36" },
      "1.31": { from: "1.32", to: "1.37" },
      "1.32": { from: "1.33", to: "1.37" },
    },
    // Source: istio/istio.io, docs/setup/upgrade/in-place.
    upgradePath: { up: "minor", down: "minor" },
    stepWarning:
      name === "ztunnel" ? (): string => "its pods restart, which ends open connections in the mesh" : undefined,
    sameVersionAs: name === "base" ? undefined : "istio-base",
    // The CNI plugin and ztunnel enter the network namespaces of pods, which requires a privileged namespace.
    namespace: { name: "istio-system", podSecurity: "privileged" },
    after: [],
    // One label enables all four.
    selectedBy: [{ istio: "ambient" }],
  } as const;
}
