/**
 * Asks the user to fix or accept a disk selection with which Ceph could erase the disks that proxmox-csi attaches for
 * pods. Rook takes any selected disk that looks empty, as a new or a raw volume does. Pure functions.
 */
import { selectsDevice } from "../../../../addons/ceph-disks.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import type { Decision } from "../../../../model/decisions.ts";
import type { NodePlan } from "../../../../model/facts.ts";
import { acceptsPods } from "../../../../model/scheduling.ts";
import { podVolumeWwn } from "../../../../proxmox/pod-volumes.ts";
import type { ClusterPlan } from "../../cluster-plan.ts";
import { unlessAccepted } from "../accepted-risks.ts";
import { whyCephNeedsDisks } from "./ceph-default-disks.ts";

/** proxmox-csi attaches a volume to the first free interface from scsi1 to scsi29. */
const slots = Array.from({ length: 29 }, (_, index) => index + 1);

export function cephSelectorDecisions(
  { addons, config, facts }: ClusterPlan,
  deployed: object | undefined,
): Decision[] {
  const ceph = addons.find(({ name }) => name === "rook-ceph-cluster");
  if (!deployed || !ceph || !addons.some(({ name }) => name === "proxmox-csi")) return [];
  const storage = valueAt(ceph.values, ["cephClusterSpec", "storage"]);
  const found = facts.nodes
    .filter((node) => acceptsPods(facts, { ...node, settings: {} }))
    .flatMap((node) => {
      const path = podVolumePaths(node).find((each) => selectsDevice(storage, node.name, each));
      return path ? `${path} on ${node.name}` : [];
    });
  if (found.length === 0) return [];
  const risk = `Ceph can erase a pod's volume, because it selects ${found.join(", ")}, where proxmox-csi can attach one`;
  const form = "with `by: node` and paths such as /dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-scsi1";
  const fix = whyCephNeedsDisks({ addons, config, facts })
    ? `list only each node's disks for Ceph in addons.rook-ceph-cluster.settings.disks, ${form}`
    : `remove addons.rook-ceph-cluster.settings.disks, which gives Ceph all data disks of the VMs, or list only some of them there, ${form}`;
  return unlessAccepted(config, "ceph-selects-pod-volumes", risk, fix);
}

/** Returns the device paths that a pod's volume can get on a node. */
function podVolumePaths({ vm }: NodePlan): string[] {
  if (!vm) return [];
  const free = slots.filter((slot) => !vm.disks.some((disk) => disk.interface === `scsi${slot}`));
  // Linux names disks in the order of their interfaces at boot, so any name from the first free slot on is possible.
  const letters = [..."abcdefghijklmnopqrstuvwxyz"].slice(free[0]);
  return [
    ...free.flatMap((slot) => [
      `/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-scsi${slot}`,
      `/dev/disk/by-id/wwn-0x${podVolumeWwn(slot)}`,
      `/dev/disk/by-path/pci-0000:01:01.0-scsi-0:0:0:${slot}`,
    ]),
    ...letters.map((letter) => `/dev/sd${letter}`),
  ];
}
