/** Refuses the removal of a data disk that `allowDataLoss` does not list. Pure functions. */
import { settingsPlace } from "../../../../config/command-name.ts";
import { type ClusterConfig, type Problem, problemIf } from "../../../../config/index.ts";
import type { Deployed, NodePlan, VmPlan } from "../../../../model/facts.ts";
import { removalGuide } from "../../../../operations/nodes/vms/disk-use.ts";
import { diskNumber, settingsPath } from "../../../../talos/nodes/node-settings.ts";

type Disk = VmPlan["disks"][number];

/** Returns the entry of `allowDataLoss` for a disk. */
export function entryOf({ name }: NodePlan, disk: Pick<Disk, "interface">): string {
  return `${name}/${disk.interface}`;
}

export function removedFrom({ name, vm }: NodePlan, { nodes }: Deployed): Disk[] {
  if (!vm || vm.isImported) return [];
  return nodes.get(name)?.disks?.filter((disk) => !vm.disks.some((kept) => kept.interface === disk.interface)) ?? [];
}

/** Returns whether a node would lose a disk that `allowDataLoss` does not name. */
export function lacksConsent(node: NodePlan, deployed: Deployed, { allowDataLoss }: ClusterConfig): boolean {
  return removedFrom(node, deployed).some((disk) => !allowDataLoss.includes(entryOf(node, disk)));
}

/** Returns one problem for each setting, with all its nodes. Paths are relative to `orrery:cluster`. */
export function removedDiskProblems(deployed: Deployed, config: ClusterConfig, nodes: NodePlan[]): Problem[] {
  const refused = nodes.filter((node) => lacksConsent(node, deployed, config));
  const groups = Map.groupBy(refused, (node) => settingsPath(config, node, "dataDisksGiB"));
  const removals = [...groups].map(([path, group]): Problem => {
    const meant = group.map((node) => ({ node, ...meantRemoval(node, deployed) }));
    const entries = meant.flatMap(({ node, disks }) => disks.map((disk) => entryOf(node, disk)));
    const named = Map.groupBy(meant, ({ disks }) => disks.map((disk) => disk.interface).join(" and "));
    const what = [...named].map(([disks, each]) => `${disks} of ${each.map(({ node }) => node.name).join(", ")}`);
    const consent = `permanently delete the data with \`allowDataLoss: [${entries.join(", ")}]\``;
    const { corrected } = meant.find((each) => each.corrected) ?? {};
    if (corrected)
      return {
        path,
        message: `cannot remove ${what.join(", and ")} this way, because each entry belongs to the interface at its position`,
        hint: `write \`${corrected}\`, and ${consent}; see ${removalGuide}`,
      };
    const hasOthers = group.some(({ vm }) => (vm?.disks.length ?? 0) > 1);
    return {
      path,
      message: `cannot remove ${what.join(", and ")}, because the data would be lost`,
      hint: `${hasOthers ? "to remove another disk, replace its entry with `none`; otherwise, " : ""}${consent}; see ${removalGuide}`,
    };
  });
  // Refuse an entry for a disk that is still planned, because it would let a later mistake delete that disk.
  const kept = new Set(nodes.flatMap((node) => node.vm?.disks.map((disk) => entryOf(node, disk)) ?? []));
  const stale = config.allowDataLoss.flatMap((value, index) =>
    problemIf(kept.has(value) && removals.length === 0, {
      path: `allowDataLoss[${index}]`,
      value,
      message: `is a disk that ${settingsPlace()} still has`,
      hint: "remove it from the list, or replace the disk's entry in dataDisksGiB with `none`",
    }),
  );
  return [...removals, ...stale];
}

/**
 * Returns the disks that the user meant to remove. If an entry was deleted from the middle of `dataDisksGiB`, the later
 * entries have moved up, and `corrected` is the list that keeps them on their interfaces.
 */
function meantRemoval(node: NodePlan, deployed: Deployed): { disks: Disk[]; corrected?: string } {
  const stored = (deployed.nodes.get(node.name)?.disks ?? []).toSorted((a, b) => diskNumber(a) - diskNumber(b));
  const planned = node.vm?.disks.slice(1) ?? [];
  const entries = (node.settings.dataDisksGiB ?? []).filter((entry) => entry !== "none");
  const isLike = (one: Disk, other: Disk | undefined) =>
    one.sizeGiB === other?.sizeGiB && one.storage === other.storage;
  const kept: Disk[] = [];
  for (const disk of stored.slice(1)) if (isLike(disk, planned[kept.length])) kept.push(disk);
  const staysInPlace = planned.every((disk) =>
    stored.some((old) => old.interface === disk.interface && isLike(old, disk)),
  );
  if (staysInPlace || kept.length < planned.length) return { disks: removedFrom(node, deployed) };
  const list = Array.from({ length: Math.max(...kept.map(diskNumber)) }, (_, index) => {
    const entry = entries[kept.findIndex((disk) => diskNumber(disk) === index + 1)] ?? "none";
    if (typeof entry !== "object") return entry;
    return `{ sizeGiB: ${entry.sizeGiB}${entry.storage ? `, storage: ${entry.storage}` : ""} }`;
  });
  return { disks: stored.slice(1).filter((disk) => !kept.includes(disk)), corrected: `[${list.join(", ")}]` };
}
