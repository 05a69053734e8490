/**
 * The CSI plugin for Proxmox and Kubernetes' attach-detach controller: a volume is attached to the VM of the node that
 * needs it, and detached once no pod of the node uses it.
 * Source: github.com/sergelogvinov/proxmox-csi-plugin, v0.19.1: pkg/csi/driver.go (name), pkg/csi/utils.go (the first
 * free SCSI interface from 1 on; it searches all VMs for the volume), pkg/utils/volume (format of a volume handle).
 */
import type { RunningNode, Yaml } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import type { ClusterApi } from "./api.ts";

const driver = "csi.proxmox.sinextra.dev";

/** Time from the end of the last pod until a volume is detached from the VM: unmounting, and two controllers. */
const detachMs = 12_000;

/** A hypervisor that supports attaching disks to running VMs. */
export interface DiskHost {
  /** Attaches a volume to the VM of a node; returns the reason if it cannot. */
  plug(node: string, volume: string): string | undefined;
  unplug(volume: string): void;
  isShared(storage: string): boolean;
}

/**
 * Returns the handle and the affinity of a new volume, whose first pod runs on a node. Only a shared storage omits the zone.
 * Source: github.com/sergelogvinov/proxmox-csi-plugin, v0.19.1: pkg/csi/controller.go (`CreateVolume`).
 */
export function placeVolume(
  storage: string,
  name: string,
  node?: RunningNode,
  host?: DiskHost,
): { volumeHandle: string; nodeAffinity?: Yaml } {
  const [regionKey, zoneKey] = ["topology.kubernetes.io/region", "topology.kubernetes.io/zone"];
  const { [regionKey]: region, [zoneKey]: zone } = node?.labels ?? {};
  // The lab does not label the nodes of downstream clusters.
  if (!region || !zone) return { volumeHandle: `proxmox/pve01/${storage}/vm-9999-${name}` };
  const isShared = host?.isShared(storage) === true;
  const segments = Object.entries({ [regionKey]: region, ...(!isShared && { [zoneKey]: zone }) });
  const matchExpressions = segments.map(([key, value]) => ({ key, operator: "In", values: [value] }));
  return {
    volumeHandle: `${region}/${isShared ? "" : zone}/${storage}/vm-9999-${name}`,
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
  };
}

/** Attaches and detaches the volumes of a cluster, as of the current time. */
export function attachVolumes(api: ClusterApi, host: DiskHost): void {
  if (!api.get("storage.k8s.io/v1", "CSIDriver", driver)) return;
  for (const attachment of api.all("volumeattachments")) {
    const { attacher, nodeName, source } = attachment.spec;
    const volume = api.get("v1", "PersistentVolume", source.persistentVolumeName)?.spec;
    if (attacher !== driver || !volume) continue;
    const id = volumeId(volume);
    if (!attachment.status) {
      const problem = host.plug(nodeName, id);
      attachment.status = problem === undefined ? { attached: true } : { attached: false, attachError: problem };
      api.world.touch();
    }
    if (isUsed(api, nodeName, volume)) continue;
    const { metadata } = attachment;
    if (metadata.deletionTimestamp === undefined) {
      metadata.deletionTimestamp = timestamp(api.world.clock.nowMs);
      api.world.touch();
    } else if (timestamp(api.world.clock.nowMs - detachMs) >= String(metadata.deletionTimestamp)) {
      host.unplug(id);
      api.release(attachment);
    }
  }
}

/** Converts `region/zone/storage/vm-9999-pvc-1` to Proxmox' volume ID `storage:vm-9999-pvc-1`. */
function volumeId({ csi }: Yaml): string {
  const [, , storage = "", ...path] = (csi?.volumeHandle ?? "").split("/");
  return `${storage}:${path.join("/")}`;
}

function isUsed(api: ClusterApi, node: string, { claimRef }: Yaml): boolean {
  return api
    .all("pods")
    .filter(({ metadata, spec }) => spec?.nodeName === node && metadata.namespace === claimRef?.namespace)
    .flatMap(({ spec }) => spec.volumes ?? [])
    .some((volume) => volume.persistentVolumeClaim?.claimName === claimRef?.name);
}
