/**
 * Finds data folders of an add-on that would be on the system disk, where Talos creates any folder that has no volume.
 * Pure functions.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/system/services/kubelet.go.
 */
import type { AddonPlan, ClusterFacts, NodePlan } from "../../../../addons/addon.ts";
import { shortened } from "../../../../addons/plan/lost-volumes.ts";
import { entryOf } from "../../../../addons/versions/upgrade-rules.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import type { Decision } from "../../../../model/decisions.ts";
import type { Plain } from "../../../../talos/config/patches/stack-patches.ts";
import { kubeletFolders, mountsIn, volumeNameOf } from "../../../../talos/config/planned-volumes.ts";

export interface FolderCluster {
  facts: ClusterFacts;
  addons: readonly AddonPlan[];
  /** Whether Ceph, or software other than the built-in add-ons, can use empty disks. */
  usesEmptyDisks: boolean;
  /** Returns the patches that can define a node's volumes. */
  patchesOf: (node: NodePlan) => Plain[];
  /** Returns the stack file path for a node's disks, such as `workers.wk`; undefined if it has no such settings. */
  placeOf: (node: NodePlan) => string | undefined;
  /** Returns the stack file path that sets the data folder of an add-on. */
  settingOf: (addon: string, setting: string, value: readonly string[]) => string;
}

interface MisplacedFolder {
  /** Names of the nodes that would have the data on their system disk. */
  nodes: string[];
  risk: string;
  fix: Decision["fix"];
  /** Whether the fix selects another folder, which `up` refuses for an installed add-on. */
  movesFolder: boolean;
}

const guide = "docs/volumes.md#user-volumes";
const newDiskGiB = 100;

/**
 * Returns the first folder that is on the system disk, although the stack file suggests that it belongs on a data disk.
 */
export function misplacedFolder(cluster: FolderCluster, addon: AddonPlan): MisplacedFolder | undefined {
  const { runsOn, dataFolder } = entryOf(addon.name) ?? {};
  const value = dataFolder && valueAt(addon.values, dataFolder.value);
  const running = runsOn?.(cluster.facts, addon.values) ?? cluster.facts.nodes;
  if (dataFolder && typeof value === "string") {
    const nodes = running.filter((node) => dataFolder.isUsedOn?.(node, addon.values) ?? true);
    const setting = dataFolder.setting && cluster.settingOf(addon.name, dataFolder.setting, dataFolder.value);
    return compare(cluster, addon, value, nodes, setting);
  }
  const uses = running.flatMap((node) => kubeletFolders(addon, node).map((folder) => ({ folder, node })));
  return [...Map.groupBy(uses, ({ folder }) => folder)]
    .map(([folder, group]) => ({ folder, nodes: group.map(({ node }) => node) }))
    .flatMap(({ folder, nodes }) => (volumeNameOf(folder) && compare(cluster, addon, folder, nodes)) || [])[0];
}

/** @param setting path of the setting that moves the folder. @default the folder can't be moved */
function compare(
  cluster: FolderCluster,
  addon: AddonPlan,
  folder: string,
  nodes: NodePlan[],
  setting?: string,
): MisplacedFolder | undefined {
  const without = (path: string): NodePlan[] =>
    nodes.filter((node) => !mountsIn(cluster.patchesOf(node)).some((mount) => isWithin(path, mount.folder)));
  const lacking = without(folder);
  if (lacking.length === 0) return undefined;
  const canMove = setting !== undefined && lacking.length === nodes.length;
  const unused = canMove ? unusedVolume(cluster, addon, nodes) : undefined;
  const isOnVolume = volumeNameOf(folder) !== undefined || lacking.length < nodes.length;
  const hasEmptyDisk = canMove && nodes.some((node) => emptyDiskGiB(cluster, node) > 0);
  if (!unused && !isOnVolume && !hasEmptyDisk) return undefined;

  const target = unused ?? (isOnVolume ? folder : `/var/mnt/${addon.name}`);
  const cause = unused
    ? `although no add-on uses the volume at ${unused}`
    : isOnVolume
      ? "where no user volume is mounted"
      : "because the data disks have no user volume";
  const movesFolder = setting !== undefined && target !== folder;
  return {
    nodes: lacking.map(({ name }) => name),
    risk: `${addon.name} stores its data in ${folder} on the system disk of ${namesOf(lacking)}, ${cause}`,
    fix: fixOf(cluster, target, without(target), movesFolder ? setting : undefined),
    movesFolder,
  };
}

/** Returns a mounted volume that no add-on uses. It prefers one named after the add-on, then the most common one. */
function unusedVolume({ addons, patchesOf }: FolderCluster, addon: AddonPlan, nodes: NodePlan[]): string | undefined {
  const isNamedFor = (folder: string, { name }: AddonPlan): boolean => folder.includes(name);
  const others = addons.filter((other) => other !== addon);
  const folders = nodes
    .flatMap((node) => mountsIn(patchesOf(node)))
    .flatMap(({ folder, isOnDataDisk }) => (isOnDataDisk || isNamedFor(folder, addon) ? folder : []));
  if (folders.length === 0) return undefined;
  const content = JSON.stringify([
    addons.map(({ values, objectsBefore, objects }) => [values, objectsBefore, objects]),
    others.map(({ machine }) => machine),
  ]);
  const used = content.match(/\/var\/[\w./-]+/g) ?? [];
  const counts = Map.groupBy(folders, (folder) => folder);
  const rank = (folder: string): number =>
    (isNamedFor(folder, addon) ? folders.length : 0) + (counts.get(folder)?.length ?? 0);
  return [...counts.keys()]
    .filter((folder) => !used.some((path) => isWithin(path, folder)))
    .filter((folder) => !others.some((other) => isNamedFor(folder, other)))
    .sort((a, b) => rank(b) - rank(a))[0];
}

/** Returns whether the node's current and future data disks are free: no patch or storage software claims them. */
function claimsNoDisk({ usesEmptyDisks, patchesOf }: FolderCluster, node: NodePlan): boolean {
  const claims = (patch: Plain) => /Volume|RAID/.test(String(patch.kind)) || valueAt(patch, ["machine", "disks"]);
  return !usesEmptyDisks && !patchesOf(node).some(claims);
}

/** Returns the size of a VM's largest data disk if nothing uses it, and otherwise 0. */
function emptyDiskGiB(cluster: FolderCluster, node: NodePlan): number {
  const sizes = (node.vm?.disks ?? []).slice(1).map(({ sizeGiB }) => sizeGiB);
  return claimsNoDisk(cluster, node) ? Math.max(0, ...sizes) : 0;
}

/**
 * Returns the fix for a folder on the system disk. It only offers YAML for a new user volume on VMs without other
 * volumes, where `diskMatch` can't select the wrong disk.
 * @param missing the nodes without a volume for the folder
 * @param setting that must get the folder. @default the add-on already has it
 */
function fixOf(cluster: FolderCluster, folder: string, missing: NodePlan[], setting?: string): Decision["fix"] {
  const name = volumeNameOf(folder);
  const set: Record<string, unknown> = setting ? { [setting]: folder } : {};
  const sizes = new Map<string, number>();
  for (const node of missing) {
    const place = cluster.placeOf(node);
    if (!place || !node.vm || !/^[a-z0-9-]{1,34}$/.test(name ?? "") || !claimsNoDisk(cluster, node)) {
      const volume = name ? `a user volume named ${name}` : `a disk that is mounted at ${folder}`;
      return `${setting ? `set ${setting} to ${folder}, and ` : ""}give ${namesOf(missing)} ${volume}: ${guide}`;
    }
    sizes.set(place, emptyDiskGiB(cluster, node));
  }
  for (const [place, sizeGiB] of sizes) {
    if (sizeGiB === 0) set[`${place}.dataDisksGiB`] = [newDiskGiB];
    // The partition table needs some of the disk. The volume then grows to fill the rest.
    const minSizeGiB = Math.max(1, Math.floor((sizeGiB || newDiskGiB) * 0.9));
    set[`${place}.userVolumes`] = [{ name, diskMatch: "!system_disk", minSizeGiB }];
  }
  return { set, ...([...sizes.values()].includes(0) && { note: "adjust the sizes of the new disks to your data" }) };
}

function isWithin(path: string, folder: string): boolean {
  return `${path}/`.startsWith(`${folder}/`);
}

function namesOf(nodes: readonly NodePlan[]): string {
  return shortened([...new Set(nodes.map(({ name }) => name))]);
}
