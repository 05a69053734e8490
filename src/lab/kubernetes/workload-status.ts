/** Simulates the status of workloads: their numbers of pods, and the events of pods that cannot start. */
import type { KubernetesObject, RunningNode } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";
import { conditionsOf } from "./fields.ts";
import { mountsLost } from "./lost-volumes.ts";
import { podLabels, podsOf } from "./pods.ts";
import { selectedNodes } from "./scheduling.ts";

/** The lab runs no container, so a workload from a manifest is ready, unless a controller of the lab sets its status. */
export function withPodCounts(api: ClusterApi, object: KubernetesObject, running: RunningNode[]): KubernetesObject {
  const { kind, metadata, spec, status } = object;
  const key = api.keyFor(object);
  const isOfChart = key in api.state.workloads;
  const ofChart = api.state.workloads[key]?.nodeSelector;
  const nodeSelector = ofChart ?? spec?.template?.spec?.nodeSelector;
  const wanted = kind === "DaemonSet" ? selectedNodes(api, running, nodeSelector).length : (spec?.replicas ?? 1);
  const canRun = isOfChart ? api.runs(key) : !status && !mountsLost(api, metadata.namespace, spec?.template?.spec);
  const ready = canRun ? wanted : 0;
  const counts =
    kind === "DaemonSet"
      ? {
          desiredNumberScheduled: wanted,
          currentNumberScheduled: wanted,
          updatedNumberScheduled: wanted,
          numberReady: ready,
        }
      : { replicas: wanted, updatedReplicas: wanted, ...(ready > 0 && { readyReplicas: ready }) };
  if (!isOfChart) return { ...object, status: { ...counts, ...status } };
  const template = ofChart && { template: { spec: { nodeSelector } } };
  const selector = { matchLabels: podLabels(metadata.name) };
  return { ...object, spec: { selector, ...template, ...spec }, status: counts };
}

const eventReasons: [RegExp, string][] = [
  [/^MountVolume/, "FailedMount"],
  [/violates PodSecurity/, "FailedCreate"],
  [/probe failed/, "Unhealthy"],
];

export function eventsOf(api: ClusterApi, running: RunningNode[]): KubernetesObject[] {
  return podsOf(api, running).flatMap((pod) => {
    const { name, namespace, creationTimestamp } = pod.metadata;
    const message = conditionsOf(pod)[0]?.message ?? "";
    const [, reason] = eventReasons.find(([pattern]) => pattern.test(message)) ?? [];
    const about = {
      metadata: { name, namespace, creationTimestamp },
      involvedObject: { kind: "Pod", name, namespace },
    };
    return reason ? [{ apiVersion: "v1", kind: "Event", ...about, type: "Warning", reason, message }] : [];
  });
}
