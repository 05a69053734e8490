/**
 * Reports user volumes without a disk that is large enough. Talos would wait for one indefinitely, and then take the
 * first disk that Proxmox VE attaches to the VM for a pod's volume.
 */
import type { ClusterConfig, NodeSettings } from "../../config/index.ts";
import { forAllNodes, type Problem, problemIf } from "../../config/problems.ts";
import type { NodePlan } from "../../model/facts.ts";
import { volumePath } from "../config/patches/stack-patches.ts";

interface Use {
  node: NodePlan;
  volume: NonNullable<NodeSettings["userVolumes"]>[number];
  /** Path of the volume in the stack file. */
  path: string;
}

const hint = "set dataDisksGiB to add a disk";

/** Returns the problems of all VMs' volumes, once for each setting. */
export function volumeSizeProblems(config: ClusterConfig, nodes: readonly NodePlan[]): Problem[] {
  const uses = nodes.flatMap((node): Use[] =>
    (node.settings.userVolumes ?? []).map((volume) => ({ node, volume, path: volumePath(config, node, volume.name) })),
  );
  const served = new Set(uses.filter(hasDisk).map(({ path }) => path));
  const unserved = uses.filter(({ path }) => !served.has(path));
  const on = (all: Use[], node: NodePlan): Use[] => all.filter((use) => use.node === node);
  return [
    ...forAllNodes(nodes, (node) => on(uses, node).flatMap(sizeProblem)),
    ...forAllNodes(nodes, (node) => on(unserved, node).map(diskProblem)),
  ];
}

function sizeProblem({ node, volume, path }: Use): Problem[] {
  const sizes = diskSizes(node) ?? [];
  const [, ...dataDisks] = sizes;
  const largest = Math.max(...(isOnDataDisk(volume) && dataDisks.length > 0 ? dataDisks : sizes));
  // The partition table also needs space.
  return problemIf(sizes.length > 0 && volume.minSizeGiB >= largest, {
    path: `${path}.minSizeGiB`,
    value: volume.minSizeGiB,
    message: `does not fit on any disk of ${node.name}`,
    allowed: `less than ${largest}`,
    hint,
  });
}

/** Returns the problem of a volume that needs a data disk, on a node that has no free one. */
function diskProblem({ node, path }: Use): Problem {
  const message =
    diskSizes(node)?.length === 1
      ? `matches no disk of ${node.name}, which only has a system disk`
      : `matches no free disk of ${node.name}, because each volume without maxSizeGiB takes the rest of one`;
  return { path: `${path}.diskMatch`, message, hint };
}

/**
 * Returns whether a data disk is left for a volume. Each volume without `maxSizeGiB` takes the rest of one disk.
 * Source: github.com/siderolabs/talos, v1.11.5: internal/app/machined/pkg/controllers/block/internal/volumes
 * (`CompareVolumeConfigs`: volumes with a maximum size are created first; `CreatePartition`).
 */
function hasDisk({ node, volume }: Use): boolean {
  const sizes = diskSizes(node);
  if (!sizes || !isOnDataDisk(volume)) return true;
  const growing = (node.settings.userVolumes ?? []).filter((each) => isOnDataDisk(each) && !each.maxSizeGiB);
  return Math.max(0, growing.indexOf(volume)) < sizes.length - 1;
}

function isOnDataDisk({ diskMatch }: Use["volume"]): boolean {
  return diskMatch.includes("!system_disk");
}

/**
 * Returns the sizes of a VM's disks; undefined for bare metal, or if a passed-through PCI device could be another disk.
 */
function diskSizes({ vm, gpu, settings }: NodePlan): number[] | undefined {
  return gpu || settings.pciDevices ? undefined : vm?.disks.map(({ sizeGiB }) => sizeGiB);
}
