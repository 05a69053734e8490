/** Finds the nodes that hold the data of each PersistentVolume, with a fixed number of requests. */
import { keepsPodsAway } from "../../../model/scheduling.ts";
import { type Kubectl, listObjects } from "../../clients/kubectl.ts";
import type { ClaimObject, NodeObject, VolumeObject } from "../../clients/objects.ts";
import { listVolumes } from "../../clients/persistent-volumes.ts";
import { type LabeledNode, type RestrictedVolume, zoneLabel } from "./volume-affinity.ts";
import { isCephDriver, readCeph } from "./volume-ceph.ts";
import { longhornDriver, readLonghorn } from "./volume-longhorn.ts";
import { onOtherServers, onOwnServers } from "./volume-servers.ts";
import {
  type Copy,
  type Holding,
  isReady,
  onlyCopy,
  readyCondition,
  type StorageNode,
  type UsedVolume,
  type VolumeCopies,
} from "./volume-types.ts";

/** Drivers of file shares, whose server can run in the cluster. */
const shareDrivers: readonly string[] = ["nfs", "nfs.csi.k8s.io", "smb.csi.k8s.io"];

/**
 * Drivers whose data is on the hypervisor or on a server. Keep the order: a pod that manages downstream clusters has
 * this list in its spec, so any change restarts that pod.
 */
export const remoteDrivers: readonly string[] = [
  ...["csi.proxmox.sinextra.dev", "driver.harvesterhci.io", "nfs.csi.k8s.io", "smb.csi.k8s.io"],
  ...["csi.san.synology.com", "csi.truenas.io", "csi.trident.qnap.io", "csi.trident.netapp.io", "csi.hpe.com"],
  ...["nfs", "iscsi", "fc"],
];

const stateTaint = /^node\.((cloudprovider\.)?kubernetes|cilium)\.io\//;

const builtInSources: readonly string[] = ["local", "hostPath", "nfs", "iscsi", "fc"];

export interface NodeVolumes extends VolumeCopies {
  nodes: StorageNode[];
  /** Volumes with a node affinity, except those whose data is on a node. */
  restricted: RestrictedVolume[];
}

/**
 * Locates the data of all volumes: in Longhorn, in Ceph, on a single node, or on a file server in the cluster.
 * @param offline nodes that count as not ready. @default none
 * @throws Error if Kubernetes does not answer one of the requests
 */
export async function readVolumeCopies(kubectl: Kubectl, offline?: readonly string[]): Promise<NodeVolumes> {
  const [{ volumes, claims }, nodes] = await Promise.all([listVolumes(kubectl), readNodes(kubectl, offline)]);
  const used = usedVolumes(volumes, claims);
  const ofLonghorn = used.filter(({ driver }) => driver === longhornDriver);
  const ofCeph = used.filter(({ driver }) => isCephDriver(driver));
  const others = used.filter(
    ({ driver }) => ![longhornDriver, ...remoteDrivers].includes(driver) && !isCephDriver(driver),
  );
  const parts = await Promise.all([
    readLonghorn(kubectl, ofLonghorn, nodes, new Set(volumes.map(handleOf))),
    readCeph(kubectl, ofCeph, nodes),
    ...others.map((volume) => localCopies(volume, nodes)),
  ]);
  const unlocated = parts.flatMap((part) => part.unlocated);
  const remote = await onOtherServers(kubectl, unlocated, nodes);
  const shares = used.filter(({ driver }) => shareDrivers.includes(driver));
  const served = await onOwnServers(kubectl, shares, nodes);
  return {
    holdings: [...parts, served].flatMap(({ holdings }) => holdings),
    unlocated: [...unlocated.filter((volume) => !remote.has(volume)), ...served.unlocated],
    nodes,
    restricted: claimedVolumes(volumes, claims).flatMap(({ label, driver, spec }) => {
      const affinity = spec.nodeAffinity?.required;
      return affinity && !isPinned({ spec }, nodes) ? { label, driver, affinity } : [];
    }),
  };
}

/** Returns whether a volume is known to have its data on a node that can use it. */
export function isPinned({ spec }: Pick<VolumeObject, "spec">, nodes: readonly LabeledNode[]): boolean {
  if (spec.local ?? spec.hostPath) return true;
  const driver = driverIn(spec);
  return !remoteDrivers.includes(driver) && !isCephDriver(driver) && pinnedNode(spec, nodes) !== undefined;
}

/** Returns the claims whose pods can only run on one of these nodes. */
export async function claimsBoundTo(kubectl: Kubectl, names: readonly string[]): Promise<string[]> {
  const [{ volumes, claims }, nodes] = await Promise.all([listVolumes(kubectl), readNodes(kubectl)]);
  return claimedVolumes(volumes, claims).flatMap(({ label, spec }) =>
    names.includes(pinnedNode(spec, nodes) ?? "") ? label : [],
  );
}

function claimedVolumes(volumes: VolumeObject[], claims: ClaimObject[]): SpecifiedVolume[] {
  const claimed = new Set(claims.flatMap(({ metadata, spec }) => (metadata.deletionTimestamp ? [] : spec?.volumeName)));
  return usedVolumes(
    volumes.filter(({ metadata }) => claimed.has(metadata.name)),
    claims,
  );
}

function driverIn(spec: VolumeObject["spec"]): string {
  return spec.csi?.driver ?? builtInSources.find((source) => source in spec) ?? "unknown";
}

export interface ClaimCopies {
  claims: ClaimObject[];
  /** The PVCs whose volumes are bound to a node or belong to Longhorn. Each has at least one copy. */
  located: { claim: ClaimObject; copies: Copy[] }[];
  /** Empty if no PVC can have a copy on a node. */
  nodes: StorageNode[];
  /** @default no PVC can have a copy on a node */
  volumes?: VolumeObject[];
}

/** Returns all PVCs, and the nodes that hold their data. @throws Error if a request to Kubernetes fails */
export async function readClaimCopies(kubectl: Kubectl): Promise<ClaimCopies> {
  const claims = await listObjects<ClaimObject>(kubectl, "persistentvolumeclaims", "--all-namespaces");
  const volumes = claims.length > 0 ? await listObjects<VolumeObject>(kubectl, "persistentvolumes") : [];
  const used = usedVolumes(volumes, claims);
  const ofLonghorn = used.filter(({ driver }) => driver === longhornDriver);
  const pinned = used.filter(
    ({ driver, spec }) => spec.nodeAffinity && ![longhornDriver, ...remoteDrivers].includes(driver),
  );
  if (ofLonghorn.length + pinned.length === 0) return { claims, located: [], nodes: [] };
  const nodes = await readNodes(kubectl);
  const parts = pinned.map((volume) => localCopies(volume, nodes));
  if (ofLonghorn.length > 0) parts.push(await readLonghorn(kubectl, ofLonghorn, nodes, new Set(volumes.map(handleOf))));
  const byLabel = new Map(parts.flatMap(({ holdings }) => holdings).map((each) => [each.volumes[0], each.copies]));
  const located = claims.flatMap((claim) => {
    const copies = byLabel.get(`${claim.metadata.namespace}/${claim.metadata.name}`);
    return copies?.length ? { claim, copies } : [];
  });
  return { claims, located, nodes, volumes };
}

async function readNodes(kubectl: Kubectl, offline: readonly string[] = []): Promise<StorageNode[]> {
  const nodes = await listObjects<NodeObject>(kubectl, "nodes");
  return nodes.map(({ metadata: { name, labels = {}, creationTimestamp }, spec, status }) => ({
    name,
    labels,
    addresses: [...(status?.addresses ?? []).map(({ address }) => address), ...(spec?.podCIDRs ?? [])],
    isReady: isReady(status) && !offline.includes(name),
    heartbeat: readyCondition(status)?.lastHeartbeatTime,
    createdAt: creationTimestamp,
    taints: (spec?.taints ?? []).filter(keepsPodsAway).flatMap(({ key }) => (stateTaint.test(key) ? [] : key)),
    zone: labels[zoneLabel],
  }));
}

type SpecifiedVolume = UsedVolume & Pick<VolumeObject, "spec">;

/** Returns the volumes that have a claim, or that Kubernetes keeps after the deletion of their claim. */
function usedVolumes(volumes: VolumeObject[], claims: ClaimObject[]): SpecifiedVolume[] {
  const staying = claims.filter(({ metadata }) => !metadata.deletionTimestamp);
  const claimOf = new Map(staying.map(({ spec, metadata }) => [spec?.volumeName, metadata]));
  return volumes.flatMap((volume) => {
    const { metadata, spec } = volume;
    const claim = claimOf.get(metadata.name);
    if (!claim && !isKept(volume)) return [];
    return {
      label: claim
        ? `${claim.namespace}/${claim.name}`
        : `${metadata.name} (no claim; delete this PersistentVolume instead)`,
      driver: driverIn(spec),
      handle: handleOf(volume),
      attributes: spec.csi?.volumeAttributes ?? (spec.nfs?.server ? { server: spec.nfs.server } : {}),
      spec,
    };
  });
}

/**
 * Returns whether a PV without a PVC can still have data. To bind a retained PV again, users make it `Available`. An
 * empty disk that waits for its first PVC has that phase too, but has no CSI driver and no name like `pvc-<UID>`.
 */
function isKept({ metadata, spec, status }: VolumeObject): boolean {
  if (spec.persistentVolumeReclaimPolicy !== "Retain" || metadata.deletionTimestamp) return false;
  return status?.phase !== "Available" || spec.csi !== undefined || metadata.name.startsWith("pvc-");
}

function handleOf({ metadata, spec }: VolumeObject): string {
  return spec.csi?.volumeHandle ?? metadata.name;
}

function localCopies(volume: SpecifiedVolume, nodes: StorageNode[]): VolumeCopies {
  const { driver, label, spec } = volume;
  const node = pinnedNode(spec, nodes);
  if (node === undefined) return { holdings: [], unlocated: [volume] };
  const path = (spec.local ?? spec.hostPath)?.path;
  // Only treat a missing folder as proof of data loss if a provisioner has created it for this PV, or if it is a local
  // volume in /var/mnt. Other folders can be visible only to the kubelet, or be created for the first pod.
  const mustExist = path?.includes(`/${volume.handle}`)
    ? volume.handle.startsWith("pvc-")
    : spec.local?.path?.startsWith("/var/mnt/");
  const copy = { node, path, ...(mustExist && { folder: path }), isUsable: true };
  const holding: Holding = { driver, volumes: [label], copies: [copy], harmOf: () => onlyCopy };
  return { holdings: [holding], unlocated: [] };
}

/**
 * Returns the only node that can use a volume. Drivers select the node by their own labels, such as
 * `openebs.io/nodename`, whose value can be shorter than the node's name. If the node was deleted, returns that value.
 */
function pinnedNode({ nodeAffinity, local }: VolumeObject["spec"], nodes: readonly LabeledNode[]): string | undefined {
  const pinned = (nodeAffinity?.required?.nodeSelectorTerms ?? []).map(
    ({ matchExpressions = [], matchFields = [] }) => {
      const names = [...matchFields, ...matchExpressions].flatMap(
        ({ key, operator, values: [value, ...more] = [] }) => {
          if (operator !== "In" || value === undefined || more.length > 0) return [];
          if (nodes.some(({ name }) => name === value)) return value;
          const matching = nodes.filter(({ labels }) => labels[key] === value);
          // For a local volume, any label that matches one node counts, because an OpenEBS storage class can choose it.
          const isUnique = local !== undefined && matching.length === 1;
          if (!isUnique && !/(hostname|node(name|id)?|^metadata\.name)$/i.test(key)) return [];
          return matching.length > 1 ? [] : (matching[0]?.name ?? value);
        },
      );
      return names[0];
    },
  );
  return new Set(pinned).size === 1 ? pinned[0] : undefined;
}
