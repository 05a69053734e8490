/**
 * StatefulSets that users create, with their pods, claims and attached volumes. The StatefulSets of charts have no
 * separate pods. Source: kubernetes.io/docs/concepts/workloads/controllers/statefulset (pods start in order, claims are
 * named `<template>-<pod>`, and `persistentVolumeClaimRetentionPolicy` decides whether they outlive their pod).
 */

import type { KubernetesObject, RunningNode, Yaml } from "../talos/interface.ts";
import { policyRefusal } from "./admission-policies.ts";
import type { ClusterApi } from "./api.ts";
import { controlled, disown, takeControl } from "./owners.ts";
import { createPod, mountsClaim, updatePod } from "./user-pods.ts";

/** Creates the missing pods of all StatefulSets, and updates the others. */
export function runStatefulSets(api: ClusterApi, running: RunningNode[]): void {
  for (const set of api.all("statefulsets")) {
    if (api.state.workloads[api.keyFor(set)] || set.metadata.deletionTimestamp !== undefined) continue;
    const { replicas = 1, podManagementPolicy } = set.spec;
    let ready = 0;
    for (let index = 0; index < replicas; index += 1) {
      const present = api.get("v1", "Pod", `${set.metadata.name}-${index}`, set.metadata.namespace);
      // By default, a pod starts when all pods before it are ready.
      const pod =
        present ?? (ready === index || podManagementPolicy === "Parallel" ? create(api, set, index) : undefined);
      // A StatefulSet adopts the pods that an earlier one has orphaned.
      if (pod) takeControl(pod, set);
      if (pod && updatePod(api, pod, running)) ready += 1;
    }
    const { whenDeleted, whenScaled } = set.spec.persistentVolumeClaimRetentionPolicy ?? {};
    for (const pod of api.all("pods").filter((each) => controlled(each, set))) {
      const isSurplus = Number(pod.metadata.name.split("-").at(-1)) >= replicas;
      if (isSurplus) api.deleteObject(pod);
      for (const claim of claimsOf(api, set, pod)) {
        if (isSurplus && whenScaled === "Delete") api.deleteObject(claim);
        else if (whenDeleted === "Delete") takeControl(claim, set);
        else disown(claim, set);
      }
    }
    if (set.status?.readyReplicas === ready) continue;
    set.status = { replicas, readyReplicas: ready };
    api.world.record("statefulset.ready", `${set.metadata.namespace}/${set.metadata.name}`, { ready, replicas });
  }
}

function claimsOf(api: ClusterApi, { spec }: KubernetesObject, { metadata }: KubernetesObject): KubernetesObject[] {
  return (spec.volumeClaimTemplates ?? []).flatMap(
    (template: Yaml) =>
      api.get("v1", "PersistentVolumeClaim", `${template.metadata.name}-${metadata.name}`, metadata.namespace) ?? [],
  );
}

function create(api: ClusterApi, set: KubernetesObject, index: number): KubernetesObject | undefined {
  const { name: setName, namespace } = set.metadata;
  const { template, volumeClaimTemplates = [] } = set.spec;
  const name = `${setName}-${index}`;
  const claims = volumeClaimTemplates.map(({ metadata, spec }: Yaml) => ({
    volume: metadata.name,
    claim: `${metadata.name}-${name}`,
    spec,
  }));
  for (const { claim, spec } of claims) {
    if (api.get("v1", "PersistentVolumeClaim", claim, namespace)) continue;
    const object = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: claim, namespace }, spec };
    if (policyRefusal(api, object)) return undefined;
    api.create(object);
  }
  const volumes = claims.map(({ volume, claim }: Yaml) => ({
    name: volume,
    persistentVolumeClaim: { claimName: claim },
  }));
  const spec = { ...template.spec, volumes: [...volumes, ...(template.spec?.volumes ?? [])] };
  if (mountsClaim(spec)) return createPod(api, set, name, spec);
  const pod: KubernetesObject = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace, labels: template.metadata.labels },
    spec: { volumes },
  };
  takeControl(pod, set);
  return api.create(pod);
}

/** Returns the number of pods that the controllers of some pods want. */
export function wantedPods(pods: KubernetesObject[], sets: KubernetesObject[]): number {
  const owners = sets.filter((set) => pods.some((pod) => controlled(pod, set)));
  const others = pods.filter((pod) => !owners.some((set) => controlled(pod, set)));
  return others.length + owners.reduce((sum, { spec }) => sum + (spec.replicas ?? 1), 0);
}
