import { etcdMountOf } from "../../talos/config/checks/system-mounts.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Talosctl } from "../clients/talosctl.ts";
import { hasNothingKnown, readDisks } from "../observed/storage/disk-contents.ts";

/**
 * Rejects a change that mounts an empty disk at the folder with etcd's data. A disk with known content is allowed: the
 * new device path can name the same disk, for example after the kernel has renamed it.
 */
export async function etcdDiskProblem(
  node: GateNode,
  running: string,
  next: string,
  talosctl: Talosctl,
): Promise<string | undefined> {
  const [before, after] = [running, next].map((text) => etcdMountOf(mainDocumentOf(text), node.role)?.source);
  if (!before || !after || before === after) return undefined;
  const disks = await readDisks(node, talosctl);
  const disk = disks.find(({ dev_path, symlinks = [] }) => [dev_path, ...symlinks].includes(String(after)));
  if (!disk?.contents || !hasNothingKnown(disk)) return undefined;
  const state = disk.contents.length > 0 ? `contains ${disk.contents.join()}` : "is empty";
  return `etcd would start without its data, which is on ${before}, because ${after} ${state}; restore the device in the patch, or change it for one node at a time and replace that node`;
}
