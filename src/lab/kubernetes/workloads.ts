import type { RunningNode } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";
import { ownNetworkWorkload } from "./charts.ts";
import { dnsBlockerOf } from "./cluster-dns.ts";
import { selectedNodes } from "./scheduling.ts";
import type { ClusterState, WorkloadState } from "./state.ts";

/** Time for pods to become ready after they can start, including image pulls. */
const startMs = { hostNetwork: 40_000, pod: 25_000 };

/** Pod security levels, least strict first. */
const levels = ["privileged", "baseline", "restricted"];

/** Level that Talos enforces in namespaces without one; kube-system is exempt. */
const defaultLevel = "baseline";

/** Starts the pods of all workloads that can run, and registers the definitions of running ones. */
export function refreshWorkloads(api: ClusterApi, running: RunningNode[]): void {
  const { state } = api;
  // A network that starts allows other pods to start: repeat until nothing changes.
  for (let changed = true; changed;) {
    changed = false;
    for (const [key, workload] of Object.entries(state.workloads)) {
      const blocked = blockerOf(api, key, running) !== undefined;
      if (blocked === (workload.readyAtMs !== undefined)) {
        const durationMs = workload.hostNetwork ? startMs.hostNetwork : startMs.pod;
        workload.readyAtMs = blocked ? undefined : api.world.clock.nowMs + durationMs;
        changed = true;
      }
      const object = state.objects[key];
      if (object?.kind === "Deployment") object.status = api.runs(key) ? { readyReplicas: 1 } : undefined;
      const definitions = state.pendingDefinitions[key];
      if (definitions && api.runs(key)) {
        delete state.pendingDefinitions[key];
        api.define(definitions);
        changed = true;
      }
    }
    if (changed) api.world.touch();
  }
}

/** Talos installs Flannel, unless the configuration disables it. */
export function networkRuns(api: ClusterApi): boolean {
  const { talos, kubernetes } = api.world.state.parts;
  const hasFlannel = () =>
    Object.values(talos?.machines ?? {}).some(
      ({ active }) =>
        active?.role === "controlplane" && !active.externalCni && kubernetes?.clusters[active.clusterId] === api.state,
    );
  return api.runs("DaemonSet.apps/kube-system/cilium") || hasFlannel() || runsOwnPlugin(api);
}

/** An own add-on has a chart with one workload, or manifests with a DaemonSet that writes the configuration of a CNI. */
function runsOwnPlugin(api: ClusterApi): boolean {
  return (
    Object.keys(api.state.workloads).some((key) => key.endsWith(`/${ownNetworkWorkload}`) && api.runs(key)) ||
    api
      .all("daemonsets.apps")
      .some(({ spec }) => JSON.stringify(spec?.template?.spec?.volumes ?? []).includes("/etc/cni"))
  );
}

/** Returns why the pods of a workload cannot start, with Kubernetes' message; undefined if they can. */
export function blockerOf(api: ClusterApi, key: string, running: RunningNode[]): string | undefined {
  const { state } = api;
  const workload = state.workloads[key] as WorkloadState;
  const [, namespace = ""] = key.split("/");
  const level = levelOf(state, namespace);
  if (levels.indexOf(level) > levels.indexOf(workload.needsLevel)) {
    return `pods are forbidden: violates PodSecurity "${level}:latest"`;
  }
  const missing = workload.needsSecrets.find((name) => !state.objects[`Secret./${namespace}/${name}`]);
  if (missing) return `MountVolume.SetUp failed for volume: secret "${missing}" not found`;
  if (running.length === 0) return "0/0 nodes are available";
  if (!key.startsWith("DaemonSet") && selectedNodes(api, running, workload.nodeSelector).length === 0) {
    return `0/${running.length} nodes are available: ${running.length} node(s) didn't match Pod's node affinity/selector`;
  }
  if (!workload.hostNetwork && !networkRuns(api)) {
    return `0/${running.length} nodes are available: ${running.length} node(s) had untolerated taint {node.kubernetes.io/not-ready: }`;
  }
  return dnsBlockerOf(api, workload);
}

export function levelOf(state: ClusterState, namespace: string): string {
  if (namespace === "kube-system") return "privileged";
  const { labels } = state.objects[`Namespace.//${namespace}`]?.metadata ?? {};
  return labels?.["pod-security.kubernetes.io/enforce"] ?? defaultLevel;
}
