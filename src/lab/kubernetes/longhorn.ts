/**
 * Longhorn's nodes, volumes and replicas. A volume counts as attached while the namespace of its claim has a workload.
 * Replicas of a detached volume neither fail nor are rebuilt, except for an eviction or with `offlineRebuilding`.
 * Source: github.com/longhorn/longhorn-manager, v1.12.1: controller/node_controller.go (`findNotReadyAndReadyDiskMaps`,
 * `shouldEvictReplica`), volume_controller.go, volume_eviction_controller.go; webhook/resources/node/validator.go (the
 * object of a deleted node stays).
 */
import { randomUUID } from "node:crypto";
import { diskWith, type Files } from "../talos/files.ts";
import type { KubernetesObject, RunningNode, Yaml } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import type { ClusterApi } from "./api.ts";
import { removeInstanceManagers, runInstanceManagers } from "./longhorn-budgets.ts";
import { applySettings, settingOf } from "./longhorn-settings.ts";
import { storageNodes } from "./volumes.ts";

const apiVersion = "longhorn.io/v1beta2";
const rebuildMs = 20_000;

/** A disk that Longhorn accepts, on a node that runs. */
interface Disk {
  node: KubernetesObject;
  uuid: string;
  path: string;
  files: Files;
}

export function runLonghorn(api: ClusterApi, running: RunningNode[]): void {
  const installed = Object.keys(api.state.workloads).filter((key) => key.endsWith("/longhorn-manager"));
  if (installed.length === 0) removeInstanceManagers(api);
  const manager = installed.find((key) => api.runs(key));
  if (!manager || !api.list("replicas.longhorn.io")) return;
  const [, namespace = ""] = manager.split("/");
  applySettings(api, namespace);
  const disks = storageNodes(running).flatMap((node) => checkDisk(api, node, namespace));
  const volumes = api.all("persistentvolumes").filter(({ spec }) => spec.csi?.driver === "driver.longhorn.io");
  for (const volume of volumes) reconcile(api, volume, disks, namespace);
  for (const volume of api.all("volumes.longhorn.io")) {
    const pvName = volume.status?.kubernetesStatus?.pvName;
    if (!pvName || volumes.some(({ metadata }) => metadata.name === pvName)) continue;
    for (const replica of replicasOf(api, volume.metadata.name)) remove(api, replica, disks);
    api.deleteObject(volume);
  }
  runInstanceManagers(
    api,
    storageNodes(running).map(({ name }) => name),
    namespace,
  );
}

function checkDisk(api: ClusterApi, running: RunningNode, namespace: string): Disk[] {
  const { name } = running;
  const disks = { default: { path: settingOf(api, "default-data-path", namespace) } };
  const node =
    api.get(apiVersion, "Node", name, namespace) ??
    api.create({ apiVersion, kind: "Node", metadata: { name, namespace }, spec: { allowScheduling: true, disks } });
  const { path } = node.spec?.disks?.default ?? disks.default;
  const files = diskWith(api.world.state, running, path);
  if (!files) return [];
  const uuid = files[`${path}/longhorn-disk.cfg`] ?? randomUUID();
  files[`${path}/longhorn-disk.cfg`] = uuid;
  const diskUUID = node.status?.diskStatus?.default?.diskUUID || uuid;
  const state = diskUUID === uuid ? { status: "True" } : { status: "False", reason: "DiskFilesystemChanged" };
  const conditions = [{ type: "Ready", ...state }];
  api.setStatus(node, { diskStatus: { default: { diskUUID, diskType: "filesystem", conditions } } });
  return diskUUID === uuid ? [{ node, uuid, path, files }] : [];
}

function reconcile(api: ClusterApi, { metadata, spec }: KubernetesObject, disks: Disk[], namespace: string): void {
  const { volumeHandle: name = metadata.name, volumeAttributes } = spec.csi;
  const dataLocality = volumeAttributes?.dataLocality ?? "disabled";
  const numberOfReplicas = Number(volumeAttributes?.numberOfReplicas ?? 3);
  const volume =
    api.get(apiVersion, "Volume", name, namespace) ??
    api.create({ apiVersion, kind: "Volume", metadata: { name, namespace }, spec: { numberOfReplicas, dataLocality } });
  const wanted: number = volume.spec?.numberOfReplicas ?? numberOfReplicas;
  const now = timestamp(api.world.clock.nowMs);
  const replicas = () => replicasOf(api, name);
  const hasData = (replica: KubernetesObject) => diskOf(replica, disks)?.files[folderOf(replica)] !== undefined;
  const isStaying = (replica: KubernetesObject) => {
    const disk = diskOf(replica, disks);
    return disk !== undefined && !disk.node.spec.evictionRequested;
  };
  const isNew = replicas().length === 0;
  const isEvicted = replicas().some((replica) => hasData(replica) && !isStaying(replica));
  const isAttached = [...api.all("deployments"), ...api.all("statefulsets")].some(
    (workload) => workload.metadata.namespace === spec.claimRef?.namespace,
  );

  const canRebuild = isAttached || isEvicted || volume.spec?.offlineRebuilding === "enabled";
  if (isNew || (canRebuild && replicas().some(hasData))) {
    const free = disks.filter(
      ({ node, uuid }) => node.spec.allowScheduling && !replicas().some((each) => each.spec.diskID === uuid),
    );
    for (const disk of free.slice(0, Math.max(0, wanted - replicas().filter(isStaying).length))) {
      const dataDirectoryName = `${name}-r-${api.state.revision}`;
      const place = { nodeID: disk.node.metadata.name, diskID: disk.uuid, diskPath: disk.path, dataDirectoryName };
      const own = { volumeName: name, active: true, healthyAt: "", failedAt: "", ...place };
      api.create({ apiVersion, kind: "Replica", metadata: { name: dataDirectoryName, namespace }, spec: own });
    }
    for (const replica of replicas()) {
      const disk = diskOf(replica, disks);
      if (!disk || hasData(replica) || !(isNew || api.isOlderThan(replica, rebuildMs))) continue;
      disk.files[folderOf(replica)] = metadata.name;
      api.apply({ ...replica, spec: { ...replica.spec, healthyAt: now } });
    }
    const kept = replicas().filter((replica) => isStaying(replica) && hasData(replica));
    const needless = kept.length >= wanted ? replicas().filter((replica) => !kept.includes(replica)) : [];
    for (const replica of needless) remove(api, replica, disks);
  }
  for (const replica of isAttached ? replicas() : []) {
    const failedAt = diskOf(replica, disks) ? "" : replica.spec.failedAt || now;
    if (failedAt !== replica.spec.failedAt) api.apply({ ...replica, spec: { ...replica.spec, failedAt } });
  }
  const healthy = replicas().filter(hasData).length;
  const robustness = healthy >= wanted ? "healthy" : healthy > 0 ? "degraded" : "faulted";
  api.setStatus(volume, {
    robustness: isAttached ? robustness : "unknown",
    currentNodeID: nodeUsing(api, spec.claimRef),
    kubernetesStatus: { pvName: metadata.name, namespace: spec.claimRef?.namespace, pvcName: spec.claimRef?.name },
  });
}

/** Only stored pods have a node. Those of other workloads leave a cordoned node immediately. */
function nodeUsing(api: ClusterApi, claim: Yaml = {}): string {
  const mounts = ({ metadata, spec }: KubernetesObject): boolean =>
    metadata.namespace === claim.namespace &&
    spec?.volumes?.some((volume: Yaml) => volume.persistentVolumeClaim?.claimName === claim.name);
  return api.all("pods").find(mounts)?.spec.nodeName ?? "";
}

function replicasOf(api: ClusterApi, volume: string): KubernetesObject[] {
  return api.all("replicas.longhorn.io").filter(({ spec }) => spec.volumeName === volume);
}

function diskOf({ spec }: KubernetesObject, disks: Disk[]): Disk | undefined {
  return disks.find(({ uuid }) => uuid === spec.diskID);
}

function folderOf({ spec }: KubernetesObject): string {
  return `${spec.diskPath}/replicas/${spec.dataDirectoryName}`;
}

function remove(api: ClusterApi, replica: KubernetesObject, disks: Disk[]): void {
  delete diskOf(replica, disks)?.files[folderOf(replica)];
  api.deleteObject(replica);
}
