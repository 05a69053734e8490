/** Checks that Talos, Ceph and Longhorn no longer use the data disks that an update removes from a VM. */

import { cli, needsRealCluster, settingsPlace } from "../../../config/command-name.ts";
import type { Deployed } from "../../../model/facts.ts";
import { type Finding, finding } from "../../../model/findings.ts";
import { known, type Observation } from "../../../model/observation.ts";
import type { VmConfig } from "../../../proxmox/vms/vm-control.ts";
import { diskNumber } from "../../../talos/nodes/node-settings.ts";
import { liveFacts } from "../../guards/live-facts.ts";
import { readDisks, type SeenDisk } from "../../observed/storage/disk-contents.ts";
import { hasCephLabel, possibleOsds } from "../../observed/storage/osd-disks.ts";
import { possibleReplicas } from "../../observed/storage/replica-disks.ts";
import { readVolumeFolders, readVolumesByDisk } from "../../observed/storage/volume-mounts.ts";
import { askDeployed } from "../query-nodes.ts";

export const removalGuide = "docs/volumes.md#remove-a-data-disk";

export interface DiskRemoval {
  node: string;
  /** Interfaces of all disks that this run removes from the node's VM. */
  interfaces: readonly string[];
  config: Observation<VmConfig>;
}

export interface DiskUse {
  interface: string;
  /** Why the disk must stay: it is in use, or that cannot be checked. @default it can be removed */
  objection?: Finding;
  /** The data that Talos has found on the disk. @default unknown */
  contents?: string[];
}

/** Checks whether each removed disk is still in use. Skips disks that are already detached. */
export async function observeDiskUse(
  talos: string,
  deployed: Deployed,
  { node, interfaces, config }: DiskRemoval,
): Promise<DiskUse[]> {
  const answers = await askDeployed(talos, deployed, [node], (talosctl, at) =>
    Promise.all([readDisks(at, talosctl), readVolumesByDisk(at, talosctl), readVolumeFolders(at, talosctl)]),
  );
  const [disks, volumes, folders = []] = answers.get(node) ?? [];
  const found = interfaces.map((name) => ({ name, disk: diskAt(name, disks ?? []) }));
  const staying = disks?.filter((each) => !found.some(({ disk }) => disk === each)) ?? [];
  const isAsked = deployed.isBootstrapped && found.some(({ disk }) => disk);
  const live = isAsked ? liveFacts("", deployed, 60) : undefined;
  const [osds = known([]), replicas = known([])] = await Promise.all([live?.osds(), live?.replicas(node)]);
  const address = deployed.nodes.get(node)?.address;
  const byHand = `remove the disk in Proxmox VE and run \`${cli("pulumi")} refresh\``;

  const reasonFor = (disk: SeenDisk | undefined): Finding | undefined => {
    // A VM that has never got a configuration has no volumes.
    if (address === undefined) return undefined;
    if (!disks) return finding.unknown(`the node does not say whether it uses the disk; start the node, or ${byHand}`);
    if (!disk)
      return finding.refusal(
        `Talos lists no disk with its bus path, so the disk can be in use; if you are sure that it is not, ${byHand}`,
      );
    const used = volumes?.get(disk.dev_path) ?? [];
    if (used.length > 0)
      return finding.refusal(
        `Talos has ${used.join(" and ")} on it; ${volumeStep(used, address)}, and see ${removalGuide}`,
      );
    return cephReason(disk) ?? longhornReason(disk);
  };

  const cephReason = (disk: SeenDisk): Finding | undefined => {
    if (!osds.isKnown) {
      const hasCeph =
        deployed.chartOf?.("rook-ceph-cluster") || deployed.chartOf?.("rook-ceph") || disks?.some(hasCephLabel);
      // Only object if there are signs of Ceph. Without Kubernetes, `gate/disk-gate.ts` stops the update in any case.
      return hasCeph
        ? finding.unknown(
            `cannot check whether it has a Ceph OSD: ${osds.reason}; keep the disk until Kubernetes answers`,
          )
        : undefined;
    }
    const own = osds.value.filter(({ nodes }) => nodes.includes(node));
    const possible = possibleOsds(disk, own, staying);
    if (possible.length === 0) return undefined;
    const names = possible.map(({ name }) => name);
    if (possible.some(({ canSpanDisks }) => canSpanDisks))
      return finding.refusal(
        `it can still have the data or the metadata of a Ceph OSD (${names.join(" or ")}); empty and purge every OSD for which \`ceph osd metadata\` lists ${disk.dev_path}: docs/volumes.md#ceph; if it lists none, ${byHand}`,
      );
    const looksEmpty = ({ contents }: SeenDisk): boolean => contents?.length === 0;
    const reread =
      looksEmpty(disk) && staying.some(looksEmpty)
        ? "Talos lists several disks as empty, so first reboot the node to make it read their labels again; if the disk then contains Ceph, "
        : "";
    return finding.refusal(
      `it can still have a Ceph OSD (${names.join(" or ")}); ${reread}empty and purge the OSD on ${disk.dev_path}${reread ? "" : " first"}: docs/volumes.md#ceph; if you are sure that it has none, ${byHand}`,
    );
  };

  const longhornReason = (disk: SeenDisk): Finding | undefined => {
    if (!replicas.isKnown) {
      // If Kubernetes is down and the stack has no Longhorn, don't object: `gate/disk-gate.ts` stops the update then.
      if (!osds.isKnown && !deployed.chartOf?.("longhorn")) return undefined;
      return finding.unknown(
        `cannot check whether it has Longhorn replicas: ${replicas.reason}; keep the disk until Kubernetes answers`,
      );
    }
    const possible = possibleReplicas(disk, replicas.value, folders);
    if (possible.length === 0) return undefined;
    const all = (key: "volume" | "path"): string => [...new Set(possible.map((each) => each[key]))].sort().join(", ");
    return finding.refusal(
      `it can still have Longhorn replicas of ${all("volume")} (in ${all("path")}); evict them first, with the disk mounted as before: docs/volumes.md#longhorn; if you are sure that it has none, ${byHand}`,
    );
  };

  return found.flatMap(({ name, disk }) => {
    if (!disk && config.isKnown && config.value[name] === undefined) return [];
    const reason = reasonFor(disk);
    return {
      interface: name,
      objection: reason && { ...reason, text: `cannot remove ${name} of ${node}: ${reason.text}` },
      contents: disk?.contents,
    };
  });
}

/** Returns the advice for getting Talos' volumes off a disk. `up` can't remove a user volume or move EPHEMERAL. */
function volumeStep(volumes: readonly string[], address: string): string {
  if (volumes.includes("EPHEMERAL")) return "first move EPHEMERAL to another disk";
  return volumes.some((id) => id.startsWith("u-"))
    ? `move its data, remove the volume from ${settingsPlace()}, delete its UserVolumeConfig with \`${needsRealCluster(`${cli("talosctl")} -n ${address} edit machineconfig`)}\``
    : "keep the disk for one `up` that only removes the volume";
}

/** Finds the disk at a VM's interface by its bus path in Talos: Proxmox VE gives `scsiN` the LUN N. */
function diskAt(name: string, disks: readonly SeenDisk[]): SeenDisk | undefined {
  const path = new RegExp(`/virtio\\d+/.*:${diskNumber({ interface: name })}$`);
  const matches = disks.filter(({ bus_path }) => path.test(bus_path ?? ""));
  return name.startsWith("scsi") && matches.length === 1 ? matches[0] : undefined;
}
