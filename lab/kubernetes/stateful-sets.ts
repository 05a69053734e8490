/**
 * StatefulSets that users create, with their pods, claims and attached volumes. The StatefulSets of charts have no
 * separate pods. Source: kubernetes.io/docs/concepts/workloads/controllers/statefulset (pods start in order, claims are
 * named `<template>-<pod>`); github.com/kubernetes/kubernetes, v1.35.0: pkg/controller/volume/attachdetach (a volume of
 * one node is detached there first).
 */

import type { KubernetesObject, RunningNode, Yaml } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import type { ClusterApi } from "./api.ts";
import { condition } from "./fields.ts";
import { controlled, takeControl } from "./owners.ts";

/** Time until a pod is ready after it was scheduled, or after its node has started. */
const startMs = 25_000;

/** Creates the missing pods of all StatefulSets, and updates the others. */
export function runStatefulSets(api: ClusterApi, running: RunningNode[]): void {
  for (const set of api.all("statefulsets")) {
    if (api.state.workloads[api.keyFor(set)]) continue;
    const { replicas = 1 } = set.spec;
    let ready = 0;
    for (let index = 0; index < replicas; index += 1) {
      const present = api.get("v1", "Pod", `${set.metadata.name}-${index}`, set.metadata.namespace);
      // A pod starts when all pods before it are ready.
      const pod = present ?? (ready === index ? create(api, set, index) : undefined);
      if (pod && update(api, pod, running)) ready += 1;
    }
    if (set.status?.readyReplicas === ready) continue;
    set.status = { replicas, readyReplicas: ready };
    api.world.record("statefulset.ready", `${set.metadata.namespace}/${set.metadata.name}`, { ready, replicas });
  }
}

function create(api: ClusterApi, set: KubernetesObject, index: number): KubernetesObject {
  const { name: setName, namespace } = set.metadata;
  const { template, volumeClaimTemplates = [] } = set.spec;
  const name = `${setName}-${index}`;
  const claims = volumeClaimTemplates.map(({ metadata, spec }: Yaml) => ({ claim: `${metadata.name}-${name}`, spec }));
  for (const { claim, spec } of claims) {
    if (api.get("v1", "PersistentVolumeClaim", claim, namespace)) continue;
    api.create({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: claim, namespace }, spec });
  }
  const pod: KubernetesObject = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace, labels: template.metadata.labels },
    spec: { volumes: claims.map(({ claim }: Yaml) => ({ name: claim, persistentVolumeClaim: { claimName: claim } })) },
  };
  takeControl(pod, set);
  return api.create(pod);
}

/** Schedules a pod, attaches its volumes, and returns whether it is ready. */
function update(api: ClusterApi, pod: KubernetesObject, running: RunningNode[]): boolean {
  const { spec, status = {} } = pod;
  spec.nodeName ??= nodeFor(api, running);
  const node = running.find(({ name }) => name === spec.nodeName);
  const isAttached = spec.nodeName !== undefined && attach(api, pod, spec.nodeName);
  const startTime = isAttached ? (status.startTime ?? timestamp(api.world.clock.nowMs)) : undefined;
  const sinceMs = api.world.clock.nowMs - startMs;
  const isReady =
    startTime !== undefined && startTime <= timestamp(sinceMs) && (node?.runningSinceMs ?? 1e15) <= sinceMs;
  const phase = isReady || status.phase === "Running" ? "Running" : "Pending";
  pod.status = { phase, startTime, conditions: [condition("Ready", isReady)] };
  return isReady;
}

/** Returns the schedulable worker with the fewest pods. */
function nodeFor(api: ClusterApi, running: RunningNode[]): string | undefined {
  const pods = api.all("pods");
  const load = ({ name }: RunningNode) => pods.filter(({ spec }) => spec?.nodeName === name).length;
  return running
    .filter(({ name, role }) => role === "worker" && !api.state.unschedulable.includes(name))
    .sort((a, b) => load(a) - load(b))[0]?.name;
}

/** Attaches the volumes of a pod to its node, and returns whether they are attached. */
function attach(api: ClusterApi, pod: KubernetesObject, node: string): boolean {
  const attachments = api.all("volumeattachments");
  return pod.spec.volumes.every(({ persistentVolumeClaim: { claimName } }: Yaml) => {
    const claim = api.get("v1", "PersistentVolumeClaim", claimName, pod.metadata.namespace);
    const { volumeName, storageClassName = "" } = claim?.spec ?? {};
    if (volumeName === undefined) return false;
    const provisioner = api.get("storage.k8s.io/v1", "StorageClass", storageClassName)?.provisioner;
    if (!api.get("storage.k8s.io/v1", "CSIDriver", String(provisioner))) return true;
    const found = attachments.find(({ spec }) => spec.source.persistentVolumeName === volumeName);
    if (found) return found.spec.nodeName === node && found.status?.attached === true;
    api.create({
      apiVersion: "storage.k8s.io/v1",
      kind: "VolumeAttachment",
      metadata: { name: `csi-${volumeName}` },
      spec: { attacher: provisioner, nodeName: node, source: { persistentVolumeName: volumeName } },
    });
    return false;
  });
}

/** Returns the number of pods that the controllers of some pods want. */
export function wantedPods(pods: KubernetesObject[], sets: KubernetesObject[]): number {
  const owners = sets.filter((set) => pods.some((pod) => controlled(pod, set)));
  const others = pods.filter((pod) => !owners.some((set) => controlled(pod, set)));
  return others.length + owners.reduce((sum, { spec }) => sum + (spec.replicas ?? 1), 0);
}
