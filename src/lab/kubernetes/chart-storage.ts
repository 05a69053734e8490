/**
 * Storage classes and volume claims of charts.
 *
 * Source: github.com/minio/minio, helm/minio/templates: statefulset.yaml (`export`, or `export-<drive>`), pvc.yaml (part
 * of the chart when there is one server); github.com/openbao/openbao-helm, templates/_helpers.tpl (`data`);
 * github.com/prometheus-operator/prometheus-operator, pkg/prometheus/server/statefulset.go (`<StatefulSet>-db`);
 * kubernetes.io/docs/concepts/workloads/controllers/statefulset: claims are named `<template>-<pod>` and remain when
 * the StatefulSet is deleted.
 */

import type { Values } from "../../addons/addon.ts";
import { bytesOf } from "../../addons/plan/database-sizes.ts";
import { annotated } from "../../model/annotated.ts";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";
import { settingsData } from "./longhorn-settings.ts";

type ObjectsByChart = Readonly<Record<string, (values: Yaml, namespace: string) => KubernetesObject[]>>;

/** Objects of charts, which Helm deletes with them. */
const objectsByChart: ObjectsByChart = {
  minio: ({ mode, persistence }, namespace) =>
    mode === "standalone" ? [claim("minio", namespace, persistence?.storageClass, persistence?.size)] : [],
  longhorn: ({ persistence, defaultSettings }, namespace) => [
    {
      ...storageClass(
        "longhorn",
        "driver.longhorn.io",
        persistence?.reclaimPolicy,
        persistence?.defaultClass !== false,
      ),
      parameters: {
        numberOfReplicas: String(persistence?.defaultClassReplicaCount ?? 3),
        dataLocality: persistence?.defaultDataLocality ?? "disabled",
      },
    },
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "longhorn-default-setting", namespace },
      data: settingsData(defaultSettings),
    },
  ],
  "proxmox-csi-plugin": ({ storageClass: classes = [] }) =>
    classes.map(({ name, reclaimPolicy, annotations, storage, fstype = "ext4", cache, ssd }: Yaml) => ({
      ...storageClass(name, "csi.proxmox.sinextra.dev", reclaimPolicy, annotations?.[defaultClass] === "true"),
      parameters: {
        "csi.storage.k8s.io/fstype": fstype,
        storage,
        ...(cache && { cache }),
        ...(ssd && { ssd: "true" }),
      },
    })),
  "rook-ceph-cluster": (
    { cephClusterSpec, cephBlockPools = [], cephFileSystems, cephBlockPoolsVolumeSnapshotClass: snapshots },
    namespace,
  ) => [
    ...(snapshots?.enabled ? [cephSnapshotClass(snapshots)] : []),
    {
      apiVersion: "ceph.rook.io/v1",
      kind: "CephCluster",
      metadata: { name: namespace, namespace },
      spec: cephClusterSpec,
    },
    ...cephBlockPools.flatMap(
      ({ name: pool, spec, storageClass: { enabled, name, reclaimPolicy, isDefault } }: Yaml) => [
        { apiVersion: "ceph.rook.io/v1", kind: "CephBlockPool", metadata: { name: pool, namespace }, spec },
        ...(enabled
          ? [
              {
                ...storageClass(name, "rook-ceph.rbd.csi.ceph.com", reclaimPolicy, isDefault),
                parameters: { clusterID: namespace, pool },
              },
            ]
          : []),
      ],
    ),
    ...(cephFileSystems ?? []).flatMap(({ storageClass: { enabled, name, reclaimPolicy, isDefault } = {} as Yaml }) =>
      enabled ? storageClass(name, "rook-ceph.cephfs.csi.ceph.com", reclaimPolicy, isDefault) : [],
    ),
  ],
  "localpv-provisioner": ({ localpv, hostpathClass: { name, reclaimPolicy, isDefaultClass } = {} as Yaml }) => [
    annotated(storageClass(name, "openebs.io/local", reclaimPolicy, isDefaultClass), {
      "cas.openebs.io/config": JSON.stringify([{ name: "BasePath", value: localpv?.basePath }]),
    }),
  ],
};

/** Claims of StatefulSets, which are not part of the chart. */
const claimsByChart: ObjectsByChart = {
  minio({ mode, replicas = 16, drivesPerNode = 1, persistence }, namespace) {
    if (mode === "standalone") return [];
    const drives = drivesPerNode > 1 ? numbered("export", drivesPerNode) : ["export"];
    const names = drives.flatMap((drive) => numbered(`${drive}-minio`, replicas));
    return names.map((name) => claim(name, namespace, persistence?.storageClass, persistence?.size));
  },
  openbao({ server: { ha, dataStorage } = {} as Yaml }, namespace) {
    const names = numbered("data-openbao", ha?.replicas ?? 1);
    return names.map((name) => claim(name, namespace, dataStorage?.storageClass, dataStorage?.size));
  },
  "kube-prometheus-stack"({ prometheus: { prometheusSpec = {} } = {} as Yaml }, namespace) {
    const spec = prometheusSpec.storageSpec?.volumeClaimTemplate.spec;
    const set = "prometheus-kube-prometheus-stack-prometheus";
    const names = spec ? numbered(`${set}-db-${set}`, prometheusSpec.replicas ?? 1) : [];
    return names.map((name) => claim(name, namespace, spec.storageClassName, spec.resources?.requests?.storage));
  },
};

export const defaultClass = "storageclass.kubernetes.io/is-default-class";

/**
 * Returns the claims and storage classes of a chart.
 * @param mark adds the labels and annotations by which the owner finds its objects
 */
export function storageObjects(
  chart: string,
  values: Values,
  namespace: string,
  mark: (object: KubernetesObject) => KubernetesObject,
): KubernetesObject[] {
  const objects = objectsByChart[chart]?.(values, namespace) ?? [];
  return [...objects.map(mark), ...(claimsByChart[chart]?.(values, namespace) ?? [])];
}

/** Returns the objects that are part of the chart's manifest. Longhorn creates its storage class itself. */
export function ownStorageObjects(chart: string, values: Values, namespace: string): KubernetesObject[] {
  const objects = objectsByChart[chart]?.(values, namespace) ?? [];
  return objects.filter(({ kind }) => chart !== "longhorn" || kind !== "StorageClass");
}

/**
 * Longhorn deletes its storage class and creates it again when the values for it change.
 * Source: github.com/longhorn/longhorn-manager, v1.12.1: controller/kubernetes_configmap_controller.go.
 */
export function deleteOutdatedClass(api: ClusterApi, wanted: KubernetesObject): void {
  const live = wanted.kind === "StorageClass" && api.live(wanted);
  const contentOf = ({ metadata, reclaimPolicy, parameters }: KubernetesObject): string =>
    JSON.stringify([metadata.annotations?.[defaultClass], reclaimPolicy, parameters]);
  if (live && contentOf(live) !== contentOf(wanted)) api.deleteObject(live);
}

/**
 * Gives the claims of a chart's manifest their new size.
 * Source: github.com/kubernetes/kubernetes, pkg/apis/core/validation/validation.go, `ValidatePersistentVolumeClaimUpdate`.
 * @throws Error if a bound claim would become smaller
 */
export function resizeClaims(api: ClusterApi, chart: string, values: Values, namespace: string): void {
  for (const wanted of ownStorageObjects(chart, values, namespace)) {
    const live = wanted.kind === "PersistentVolumeClaim" ? api.live(wanted) : undefined;
    if (live?.status?.phase !== "Bound" || !wanted.spec.resources) continue;
    if (bytesOf(wanted.spec.resources.requests.storage) < bytesOf(live.spec.resources?.requests?.storage)) {
      const problem = "spec.resources.requests.storage: Forbidden: field can not be less than status.capacity";
      throw new Error(`PersistentVolumeClaim "${live.metadata.name}" is invalid: ${problem}`);
    }
    live.spec.resources = wanted.spec.resources;
  }
}

function claim(name: string, namespace: string, storageClass: unknown, size?: unknown): KubernetesObject {
  const spec = {
    accessModes: ["ReadWriteOnce"],
    ...(storageClass ? { storageClassName: storageClass } : {}),
    ...(size ? { resources: { requests: { storage: size } } } : {}),
  };
  return { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name, namespace }, spec };
}

function storageClass(name: string, provisioner: string, reclaimPolicy = "Delete", isDefault = false) {
  const metadata = { name, ...(isDefault ? { annotations: { [defaultClass]: "true" } } : {}) };
  const binding = provisioner === "openebs.io/local" ? { volumeBindingMode: "WaitForFirstConsumer" } : {};
  return { apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata, provisioner, reclaimPolicy, ...binding };
}

/** Source: github.com/rook/rook, v1.20.6: deploy/charts/rook-ceph-cluster/templates/volumesnapshotclass.yaml. */
function cephSnapshotClass({ name = "ceph-block", deletionPolicy = "Delete" }: Yaml): KubernetesObject {
  const type = { apiVersion: "snapshot.storage.k8s.io/v1", kind: "VolumeSnapshotClass" };
  return { ...type, metadata: { name }, driver: "rook-ceph.rbd.csi.ceph.com", deletionPolicy };
}

function numbered(name: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${name}-${index}`);
}
