/** What users and their tools install without Orrery. */
import assert from "node:assert/strict";
import type { AddonPlan, KubernetesObject } from "../../../src/addons/addon.ts";
import type { Release } from "../../../src/config/index.ts";
import type { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { chartSources, defaultVersions, findChart } from "../../../src/lab/kubernetes/charts.ts";
import { applyChart, writeRevision } from "../../../src/lab/kubernetes/helm.ts";

interface Installation {
  /** Name of the Helm release. @default none: plain manifests */
  release?: string;
  namespace?: string;
  version?: string;
  manager?: string;
}

/** Returns an add-on of the catalogue without a plan, with its newest chart for the Kubernetes of the rigs. */
export function unplannedAddon(name: string, values: object): AddonPlan {
  const source = chartSources().find((each) => each.name === name) ?? assert.fail(`${name} is no add-on`);
  const [version] = defaultVersions(source, [{ kubernetes: "1.31.4" } as Release]);
  return { ...source, chart: { ...source.chart, version }, values } as unknown as AddonPlan;
}

export function installByHand(api: ClusterApi, addon: AddonPlan, how: Installation = {}): void {
  const { name, version: known, repository } = addon.chart ?? assert.fail();
  const { release, namespace = addon.namespace.name, version = known, manager } = how;
  const chart = { ...findChart(name, known, repository), version };
  const labels = { "pod-security.kubernetes.io/enforce": "privileged" };
  api.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace, labels } });
  const inputs = { name: release ?? name, namespace, chart: name, values: addon.values };
  applyChart(api, inputs, chart, release ? undefined : { mark: (object) => object, owns: () => false });
  if (release) writeRevision(api, inputs, chart, 1, "deployed", manager);
}

/** Returns the objects of `flux bootstrap --path home`. */
export function fluxBootstrap(url: string): KubernetesObject[] {
  const metadata = { name: "flux-system", namespace: "flux-system" };
  const source = { interval: "1m", url, ref: { branch: "main" } };
  const spec = {
    interval: "10m",
    path: "./home",
    prune: true,
    sourceRef: { kind: "GitRepository", name: "flux-system" },
  };
  return [
    { apiVersion: "source.toolkit.fluxcd.io/v1", kind: "GitRepository", metadata, spec: source },
    { apiVersion: "kustomize.toolkit.fluxcd.io/v1", kind: "Kustomization", metadata, spec },
  ];
}

/** Files of an application with a volume, in that folder. */
export const photos: Record<string, string> = {
  "home/photos.yaml": `apiVersion: v1
kind: Namespace
metadata: { name: photos }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: library, namespace: photos }
spec: { storageClassName: disk, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
`,
};
