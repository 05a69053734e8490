/**
 * Volumes of claims. A claim is bound to a new volume of its storage class. When the claim is deleted, also together
 * with its namespace, the volume is deleted too, unless its reclaim policy is `Retain`.
 *
 * Source: kubernetes.io/docs/concepts/storage/persistent-volumes (lifecycle, reclaiming);
 * github.com/kubernetes-csi/external-provisioner, pkg/controller (annotation `pv.kubernetes.io/provisioned-by`);
 * github.com/cloudnative-pg/cloudnative-pg, v1.27.1: pkg/specs/pvcs.go (claims `<cluster>-<number>`, owned by their
 * `Cluster`).
 */
import { parse } from "yaml";
import { diskWith } from "../talos/files.ts";
import type { KubernetesObject, RunningNode, Yaml } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";
import { type DiskHost, placeVolume } from "./attachments.ts";
import { defaultClass } from "./chart-storage.ts";
import { isLost, withoutFolder } from "./lost-volumes.ts";
import { takeControl } from "./owners.ts";
import type { ClusterState } from "./state.ts";
import { populatedFiles, runVolsync, volumeFiles } from "./volsync.ts";

declare module "../world/state.ts" {
  interface WorldParts {
    /** The volume that was last given each folder of a NAS. */
    nasFolders: Record<string, string>;
  }
}

/** Revision of each cluster after which nothing was left to do. */
const settled = new WeakMap<ClusterState, number>();

/** Returns the nodes on which a storage can put data. */
export function storageNodes(running: RunningNode[]): RunningNode[] {
  return running.filter(({ rejectsPods, isSilent }) => !rejectsPods && !isSilent);
}

/** Returns the nodes on which a pod with these tolerations can start. */
export function toleratedNodes(running: RunningNode[], tolerations: readonly { key?: string }[] = []): RunningNode[] {
  const isTolerated = (taint: string): boolean => tolerations.some(({ key = taint }) => key === taint);
  return running.filter(
    ({ rejectsPods, isSilent, taints }) =>
      !isSilent &&
      (!rejectsPods || isTolerated("node-role.kubernetes.io/control-plane")) &&
      Object.entries(taints).every(([key, text]) => text.endsWith("PreferNoSchedule") || isTolerated(key)),
  );
}

/** Binds claims, and deletes volumes whose claims were deleted. */
export function provisionVolumes(api: ClusterApi, running: RunningNode[] = [], host?: DiskHost): void {
  for (const volume of api.all("persistentvolumes"))
    if (isLost(api, volume)) delete api.world.state.parts.volumeFiles?.[volume.metadata.name];
  runVolsync(api);
  if (settled.get(api.state) === api.state.revision) return;
  for (const database of api.all("clusters.postgresql.cnpg.io")) claimForDatabase(api, database);
  for (const claim of api.all("persistentvolumeclaims")) bind(api, claim, storageNodes(running)[0] ?? running[0], host);
  for (const volume of api.all("persistentvolumes")) reclaim(api, volume);
  settled.set(api.state, api.state.revision);
}

function claimForDatabase(api: ClusterApi, database: KubernetesObject): void {
  const { name, namespace = "default" } = database.metadata;
  const { instances = 1, storage } = database.spec;
  for (let number = 1; number <= instances; number++) {
    if (api.get("v1", "PersistentVolumeClaim", `${name}-${number}`, namespace)) continue;
    const claim: KubernetesObject = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: `${name}-${number}`, namespace },
      spec: storage?.storageClass ? { storageClassName: storage.storageClass } : {},
    };
    takeControl(claim, database);
    api.create(claim);
  }
}

function bind(api: ClusterApi, claim: KubernetesObject, node: RunningNode | undefined, host?: DiskHost): void {
  if (claim.status !== undefined || bindToExisting(api, claim)) return;
  const wanted = claim.spec?.storageClassName;
  const found = api
    .all("storageclasses")
    .find(({ metadata }) =>
      wanted === undefined ? metadata.annotations?.[defaultClass] === "true" : metadata.name === wanted,
    );
  const files = populatedFiles(api, claim);
  if (!found || !files) return;
  const { name, namespace, uid } = claim.metadata;
  const volumeName = `pvc-${uid}`;
  // The CSI plugin for Proxmox stores a volume as a disk of a VM that does not exist.
  const { storage, "csi.storage.k8s.io/fstype": fsType } = (found.parameters ?? {}) as Yaml;
  const { volumeHandle, ...place } =
    storage === undefined ? { volumeHandle: volumeName } : placeVolume(storage, volumeName, node, host);
  const attributes = found.parameters ? { volumeAttributes: found.parameters } : {};
  const csi = { driver: found.provisioner, volumeHandle, ...(fsType && { fsType }), ...attributes };
  const volume = api.create({
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: volumeName, annotations: { "pv.kubernetes.io/provisioned-by": String(found.provisioner) } },
    spec: {
      persistentVolumeReclaimPolicy: found.reclaimPolicy ?? "Delete",
      storageClassName: found.metadata.name,
      ...(found.provisioner === "openebs.io/local" && node
        ? localFolder(api, found, volumeName, node)
        : { csi, ...place }),
      claimRef: { namespace, name, uid },
    },
  });
  volume.status = { phase: "Bound" };
  if (isLost(api, volume)) Object.assign(volume.metadata.annotations ?? {}, { [withoutFolder]: "true" });
  if (Object.keys(files).length > 0) volumeFiles(api.world)[volumeName] = { ...files };
  reuseFolder(api, found, claim, volumeName);
  claim.spec = { ...claim.spec, storageClassName: found.metadata.name, volumeName };
  claim.status = { phase: "Bound" };
  api.world.record("volume.create", `${namespace}/${name}`);
}

/** Binds a claim and an unused volume that name each other. Returns whether there is such a volume. */
function bindToExisting(api: ClusterApi, claim: KubernetesObject): boolean {
  const { name, namespace, uid } = claim.metadata;
  const volume = claim.spec?.volumeName && api.get("v1", "PersistentVolume", claim.spec.volumeName);
  if (!volume || volume.status !== undefined) return false;
  const { claimRef, storageClassName = "" } = volume.spec;
  if (claimRef?.name !== name || claimRef.namespace !== namespace) return false;
  if (storageClassName !== (claim.spec.storageClassName ?? "")) return false;
  volume.spec.claimRef = { namespace, name, uid };
  volume.status = { phase: "Bound" };
  claim.status = { phase: "Bound" };
  api.world.touch();
  return true;
}

/**
 * A class can name the folder of a volume after its claim, so a later claim finds the files.
 * Source: github.com/kubernetes-csi/csi-driver-nfs, docs/driver-parameters.md (`subDir`).
 */
function reuseFolder(api: ClusterApi, { parameters }: KubernetesObject, claim: KubernetesObject, volume: string): void {
  const { server, share, subDir } = (parameters ?? {}) as Yaml;
  if (typeof subDir !== "string") return;
  const names: Yaml = { pvc: claim.metadata, pv: { name: volume } };
  const folder = `${server}:${share}/${subDir.replaceAll(/\$\{(pvc?)\.metadata\.(\w+)\}/g, (_, kind, key) => names[kind][key])}`;
  const [folders, files] = [api.world.part("nasFolders", () => ({})), volumeFiles(api.world)];
  const earlier = folders[folder] ?? "";
  if (files[earlier]) files[volume] = files[earlier];
  delete files[earlier];
  folders[folder] = volume;
}

/** OpenEBS creates a folder on the node of the first pod, and binds the volume to that node. */
function localFolder(api: ClusterApi, { metadata }: KubernetesObject, volume: string, node: RunningNode): Yaml {
  const settings: Yaml[] = parse(metadata.annotations?.["cas.openebs.io/config"] ?? "[]");
  const path = `${settings.find(({ name }) => name === "BasePath")?.value ?? "/var/openebs/local"}/${volume}`;
  Object.assign(diskWith(api.world.state, node, path) ?? {}, { [path]: volume });
  const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [node.name] }];
  return { local: { path }, nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } };
}

function reclaim(api: ClusterApi, volume: KubernetesObject): void {
  if (volume.status?.phase !== "Bound") return;
  const { claimRef, persistentVolumeReclaimPolicy } = volume.spec;
  const claim = api.get("v1", "PersistentVolumeClaim", claimRef.name, claimRef.namespace);
  if (claim?.metadata.uid === claimRef.uid) return;
  if (persistentVolumeReclaimPolicy === "Retain") {
    volume.status = { phase: "Released" };
    api.world.touch();
    return;
  }
  api.delete("v1", "PersistentVolume", volume.metadata.name);
  const folders = api.world.state.parts.nasFolders ?? {};
  for (const [folder, name] of Object.entries(folders)) if (name === volume.metadata.name) delete folders[folder];
  api.world.record("volume.delete", `${claimRef.namespace}/${claimRef.name}`);
}
