/**
 * The DNS of a downstream cluster, and what waits for it. With an external cloud provider, nodes have a taint until
 * Talos' cloud controller manager removes it, and the manager finds Talos' API by a name in the cluster's DNS.
 * Source: github.com/siderolabs/talos-cloud-controller-manager, v1.12.0: docs/deploy/cloud-controller-manager.yml (no
 * host network); github.com/cilium/cilium, v1.19.5: install/kubernetes/cilium/templates/hubble-relay (finds its peers by
 * name, no tolerations, `maxUnavailable: 1`); helm.sh/helm, pkg/kube/ready.go (`deploymentReady`);
 * github.com/cilium/cilium/pull/41098 (tolerations of the operator).
 */
import { parse } from "yaml";
import type { Values, Workload } from "../../addons/addon.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";
import type { WorkloadState } from "./state.ts";

const uninitialized = "node.cloudprovider.kubernetes.io/uninitialized";

/** Records what the first control plane has deployed. Talos neither changes nor deletes these objects later. */
export function noteBootstrap({ state }: ClusterApi, controlPlane: KubernetesObject | undefined): void {
  if (state.bootstrap) return;
  const texts: string[] = controlPlane?.spec.controlPlaneConfig?.controlplane?.strategicPatches ?? [];
  const patches: Yaml[] = texts.filter((text) => text.includes("cluster:")).map((text) => parse(text));
  state.bootstrap = {
    cluster: controlPlane?.metadata.namespace,
    hasDns: !patches.some(({ cluster }) => cluster?.coreDNS?.disabled),
    hasCloudProvider: patches.some(({ cluster }) => cluster?.externalCloudProvider?.enabled),
  };
}

function dnsRuns(api: ClusterApi): boolean {
  return api.state.bootstrap?.hasDns !== false || api.runs("Deployment.apps/kube-system/coredns");
}

/** Returns whether the nodes have their provider IDs and no taint of the cloud provider. */
export function isInitialized(api: ClusterApi): boolean {
  return !api.state.bootstrap?.hasCloudProvider || dnsRuns(api);
}

/** Returns why the pods of a workload wait for the cluster's DNS; undefined if they do not. */
export function dnsBlockerOf(api: ClusterApi, workload: WorkloadState): string | undefined {
  if (workload.lacksOperator && workload.readyAtMs === undefined && api.state.bootstrap?.hasCloudProvider) {
    return "Still waiting for Cilium Operator to register CRDs";
  }
  if (!workload.hostNetwork && !workload.toleratesUninitialized && !isInitialized(api)) {
    return `node(s) had untolerated taint {${uninitialized}: true}`;
  }
  return workload.needsDns && !dnsRuns(api) ? "Startup probe failed: service unhealthy" : undefined;
}

/** Returns the properties of a chart's workload that matter before the cluster has DNS. */
export function dnsTraitsOf({ name }: Workload, values: Values, version: string): Partial<WorkloadState> {
  if (name === "cilium") {
    const tolerations = valueAt(values, ["operator", "tolerations"]);
    const operatorRuns = tolerations ? tolerates(tolerations) : !/^1\.18\.[01]$/.test(version);
    return operatorRuns ? {} : { lacksOperator: true };
  }
  if (tolerates(values.tolerations ?? [])) return { toleratesUninitialized: true };
  const [, part] = /^hubble-(relay|ui)$/.exec(name) ?? [];
  if (!part) return {};
  const replicas = valueAt(values, ["hubble", part, "replicas"]) ?? 1;
  const unavailable = valueAt(values, ["hubble", part, "updateStrategy", "rollingUpdate", "maxUnavailable"]) ?? 1;
  return { needsDns: part === "relay", isOptional: Number(replicas) <= Number(unavailable) };
}

function tolerates(tolerations: unknown): boolean {
  return (tolerations as Yaml[]).some(({ key, operator }) => key === uninitialized || (!key && operator === "Exists"));
}

/** Returns whether Helm stops waiting for a workload: it does not wait for pods that can be unavailable. */
export function isSettled(api: ClusterApi, key: string): boolean {
  const workload = api.state.workloads[key];
  return api.runs(key) || (workload?.isOptional === true && workload.readyAtMs === undefined);
}
