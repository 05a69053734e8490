import type { ClusterConfig } from "../../../../config/index.ts";
import { leavesOf } from "../../../../config/leaf-values.ts";
import { pathOf } from "../../../../config/problems.ts";
import { hasKernelName, namesCanChange } from "../../../../model/disk-names.ts";
import type { Deployed, NodePlan } from "../../../../model/facts.ts";
import { joinTruncated } from "../../../../model/truncate-list.ts";

const shownPaths = 4;

/**
 * Warns about kernel disk names such as /dev/sda anywhere in a stack file, because these names can change between
 * boots. It skips the `installDisk` of an installed node. The warning omits the values, because patches and chart
 * values can be secret.
 */
export function kernelDiskWarnings(config: ClusterConfig, nodes: readonly NodePlan[], deployed: Deployed): string[] {
  const awaitsInstallation = (index: PropertyKey | undefined): boolean =>
    nodes.some(
      ({ name, metal, suffix, isKept, isOffline }) =>
        metal && suffix === config.metal[Number(index)]?.suffix && !isKept && !isOffline && !deployed.nodes.has(name),
    );
  const paths = leavesOf(config).flatMap(({ leaf, path }) => {
    if (path[0] === "metal" && path[2] === "installDisk" && !awaitsInstallation(path[1])) return [];
    // Skip install disks in `kept`, because a node is removed from `kept` before it is installed again.
    if (path[0] === "kept" && path.includes("install")) return [];
    return hasKernelName(isShortName(path) ? `/dev/${String(leaf).replace(/^\^/, "")}` : leaf) ? pathOf(path) : [];
  });
  if (paths.length === 0) return [];
  return [
    `${joinTruncated(paths, shownPaths)}: ${namesCanChange}, so a name such as /dev/sda can select another disk; ` +
      "use the disk's link in /dev/disk/by-id: docs/volumes.md#select-a-disk",
  ];
}

/** Rook also accepts names without `/dev/`. */
function isShortName(path: readonly PropertyKey[]): boolean {
  const key = String(path.at(-1));
  return ["deviceFilter", "metadataDevice"].includes(key) || (key === "name" && path.at(-3) === "devices");
}
