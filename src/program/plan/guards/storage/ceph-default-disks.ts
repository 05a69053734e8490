/**
 * Checks whether Ceph may take all data disks of the VMs, as it does without the setting `disks`. That is only safe if
 * Orrery has created the disks, and nothing else is meant to use them. Rook takes any selected disk that looks empty,
 * and a new disk looks empty until Talos partitions it. Pure functions.
 */

import { hasAddonFile } from "../../../../addons/plan/addon-folder.ts";
import { detailsOf } from "../../../../addons/plan/addon-selection.ts";
import { nodesWithDataDisks } from "../../../../catalogue/rook-ceph-cluster.ts";
import type { Problem } from "../../../../config/index.ts";
import { leavesOf } from "../../../../config/leaf-values.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import { listAt, type Plain, settingAt } from "../../../../talos/config/patches/stack-patches.ts";
import { volumeSources } from "../../../../talos/config/planned-volumes.ts";
import type { ClusterPlan } from "../../cluster-plan.ts";
import { canUseEmptyDisks } from "./addon-folders.ts";

type Planned = Pick<ClusterPlan, "config" | "facts" | "addons">;

const ceph = "rook-ceph-cluster";

/** Keys of a CephCluster's `storage` that choose disks. The devices of a node would override or extend them. */
const selectors = /^(useAllNodes|useAllDevices|device\w*Filter|devices|storageClassDeviceSets|metadataDevice)$/;

export function cephDefaultDiskProblems(plan: Planned): Problem[] {
  const isDefault = plan.addons.some(({ name }) => name === ceph) && !detailsOf(plan.config, ceph).settings?.disks;
  const reason = isDefault && !hasAddonFile(ceph) && whyCephNeedsDisks(plan);
  if (!reason) return [];
  const hint =
    "list only the disks for Ceph, as in `disks: { by: node, devices: { <node>: [/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-scsi1] } }`, where scsi1 is the first data disk";
  return [{ path: `addons.${ceph}.settings.disks`, message: `is required, because ${reason}`, hint }];
}

/** Returns why Ceph must not take all data disks; undefined if it can. */
export function whyCephNeedsDisks(plan: Planned): string | undefined {
  const { config, facts, addons } = plan;
  const { settings, values } = detailsOf(config, ceph);
  const nodes = nodesWithDataDisks(facts, { onControlPlanes: settings?.onControlPlanes === true });
  const inUse = (cause: string): string => `${cause}, so the data disks can be meant for something else`;
  const imported = nodes.find(({ vm }) => vm?.isImported);
  if (imported) return inUse(`${imported.name} is an imported VM`);
  const claimed = nodes.find((node) => volumeSources(plan, node).some(canClaimDataDisk));
  if (claimed) return inUse(`${claimed.name} has a volume that can be on a data disk`);
  if (config.adopt?.includes(ceph)) return inUse("Ceph already runs with its own selection");
  const own = leavesOf(valueAt(values, ["cephClusterSpec", "storage"]) ?? {}).find(
    ({ path, leaf }) => leaf !== false && path.some((key) => key === "nodes" || selectors.test(String(key))),
  );
  if (own) return inUse(`its values set cephClusterSpec.storage.${own.path.join(".")}`);
  const other = addons.find((addon) => !addon.name.startsWith("rook-ceph") && canUseEmptyDisks(addon));
  if (other) return inUse(`${other.name} can use disks without a file system`);
  if (config.provided.some((each) => each.includes("storage-class")))
    return inUse("`provided` has a storage class of other software");
  // Refuse this combination, because a Git commit can select the interface of a new disk before `up` attaches it.
  if (addons.some(({ name }) => name === "proxmox-csi") && addons.some(({ name, fromGit }) => name === ceph && fromGit))
    return "Git can give Ceph a new data disk while proxmox-csi still has a pod's volume in its place";
  return undefined;
}

function canClaimDataDisk(document: Plain): boolean {
  const kind = String(document.kind);
  if (!/Volume|RAID/.test(kind)) return listAt(document, "machine.disks").length > 0;
  const match = settingAt(document, "provisioning.diskSelector.match");
  if (match !== undefined) return !/^\s*system_disk\s*(&&[^|?]*)?$/.test(String(match));
  // Without a selector, these are on the system disk, a directory or a share.
  return !["VolumeConfig", "UserVolumeConfig", "ExternalVolumeConfig"].includes(kind);
}
