/**
 * Compares the partitions of a node with its configuration. Talos finds an existing partition by its label, whatever its
 * disk and size. It only enlarges one during a boot, and never shrinks or moves one.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/block/internal/volumes (locate.go,
 * partition.go, grow.go).
 */
import { orrery, stackFileCommand } from "../../config/command-name.ts";
import { canTakeName, hasKernelName } from "../../model/disk-names.ts";
import { documentsOf } from "../../talos/config/configuration-diff.ts";
import type { Disk } from "../clients/talos-resources.ts";
import type { NodeAddress, Talosctl, Volume } from "../clients/talosctl.ts";
import { configuredDisk, selects } from "../observed/install-disk.ts";
import { foreignText } from "../observed/platform/foreign-text.ts";
import { limitWithin, type WantedVolume, wantedVolumesIn } from "../observed/storage/desired-volumes.ts";
import { needsProperties, selectorMatches } from "../observed/storage/disk-selector.ts";
import { readOtherFailures } from "../observed/storage/volume-mounts.ts";
import { diskNameFindings, namedDisksIn } from "./disk-names.ts";
import type { Finding } from "./finding.ts";

/** Size difference in bytes that is ignored, because the partition table and the alignment can cause it. */
const slack = 128 * 2 ** 20;

const manual = "docs/volumes.md#move-or-shrink-a-volume";

/** Limits of system volumes without a `maxSize`. Source: volumeconfig/system_volumes.go, controllers/cri/image_cache_config.go. */
const ownLimits: Record<string, number> = { STATE: 100 * 2 ** 20, IMAGECACHE: 2 ** 30 };

type Difference = Pick<Finding, "reason" | "next">;

/** @throws Error if the node does not answer */
export async function diskFindings(
  stack: string,
  node: NodeAddress & { hasInstallDisk: boolean },
  configuration: string,
  talosctl: Pick<Talosctl, "volumes" | "disks" | "call">,
): Promise<Finding[]> {
  const all = await talosctl.volumes(node);
  // Without a META partition, Talos runs in a container and has no disks to check.
  const system = all.find(({ label, index }) => label === "META" && index)?.disk;
  if (system === undefined) return [];
  const wanted = [...wantedVolumesIn(documentsOf(configuration)).values()];
  const needsDisks =
    node.hasInstallDisk ||
    wanted.some(({ match }) => needsProperties(match)) ||
    namedDisksIn(documentsOf(configuration)).length > 0;
  const disks = needsDisks ? await talosctl.disks(node) : [];
  const ofVolumes = wanted.flatMap((volume): Finding | [] => {
    const partition = all.find(({ label, index }) => label === volume.label && index);
    if (!partition) return [];
    const isSystem = partition.disk === system;
    const disk = disks.find(({ dev_path }) => dev_path === partition.disk);
    const again = (): string =>
      isSystem && volume.label === volume.name
        ? `change the setting to match, or erase the system disk of one node at a time with ${stackFileCommand(`replace ${stack} <node>`, stack)}`
        : `change the setting to match, or create the volume again: ${manual}`;
    const difference: Difference | undefined =
      !hasKernelName(volume.match) && selectorMatches(volume.match, disk, isSystem) === false
        ? { reason: `is on ${partition.disk}, which its selector does not match`, next: again }
        : sizeDifference(stack, volume, partition, all, again);
    if (!difference) return [];
    return { node: node.name, kind: "volume", ...difference, reason: `the volume ${volume.name} ${difference.reason}` };
  });
  const installed = node.hasInstallDisk ? disks.find(({ dev_path }) => dev_path === system) : undefined;
  const failed = await failureFindings(node, wanted, talosctl);
  const ofNames = diskNameFindings({ ...node, system, disks, volumes: all }, configuration);
  return [...installFindings(stack, node.name, configuration, installed), ...ofNames, ...ofVolumes, ...failed];
}

/** Reports raw and swap volumes that have failed. The node is still ready then, so the failure is easy to miss. */
async function failureFindings(
  node: NodeAddress,
  wanted: readonly WantedVolume[],
  talosctl: Pick<Talosctl, "call">,
): Promise<Finding[]> {
  const unmounted = wanted.filter(({ label }) => /^[rs]-/.test(label));
  if (unmounted.length === 0) return [];
  const errors = await readOtherFailures(node, talosctl);
  return unmounted.flatMap(({ name, label, match }): Finding | [] => {
    const error = errors.get(label);
    if (error === undefined) return [];
    return {
      node: node.name,
      kind: "volume",
      reason: `the volume ${name} has failed: ${foreignText().line(error)}`,
      next: () =>
        hasKernelName(match)
          ? "first replace the disk's name in its selector: docs/volumes.md#select-a-disk"
          : "correct its selector or size, or free a disk: docs/volumes.md#a-user-volume-has-failed",
    };
  });
}

function sizeDifference(
  stack: string,
  volume: WantedVolume,
  partition: Volume,
  all: readonly Volume[],
  again: () => string,
): Difference | undefined {
  const { size, index = 0 } = partition;
  const onDisk = all.filter(({ disk }) => disk === partition.disk);
  const diskSize = onDisk.find((each) => !each.index)?.size ?? 0;
  const has = `has ${gib(size)} GiB`;
  const room = size + spaceBehind(partition, onDisk, diskSize);
  const reboot = (nodes: readonly string[]): string =>
    `it grows with \`${orrery(`reboot ${stack} ${nodes.join(" ")}`)}\``;
  if (Number.isNaN(volume.max)) {
    const limit = limitWithin(volume, diskSize - sum(onDisk.filter((each) => each.index && each.index < index)));
    const tolerance = diskSize / 50;
    if (Math.abs(size - limit) <= tolerance) return undefined;
    const reason = `${has} instead of ${gib(limit)} GiB`;
    if (!volume.grows) return { reason, next: again };
    if (volume.relativeMax === "100%") return room > size + tolerance ? { reason, next: reboot } : undefined;
    return {
      reason,
      next: () => "Talos only applies a relative `maxSize` to a new volume, so set it in GiB, or remove it",
    };
  }
  if (size > volume.max + slack)
    return { reason: `${has}, more than its limit of ${gib(volume.max)} GiB`, next: again };
  const limit = Number.isFinite(volume.max) ? volume.max : (ownLimits[volume.label] ?? volume.max);
  const possible = Math.min(limit, room);
  if (possible > size + slack) {
    const raise = (): string => "raise its `minSizeGiB`, or in a patch its `minSize` with `grow: true`, and run `up`";
    return { reason: `${has} instead of ${gib(possible)} GiB`, next: volume.grows ? reboot : raise };
  }
  if (size + slack < volume.min)
    return { reason: `${has}, less than its minimum of ${gib(volume.min)} GiB`, next: again };
  return undefined;
}

/**
 * Returns the free bytes directly after a partition. Talos 1.11 reports no offsets, so the result is then 0 unless this
 * is the last partition and the partition numbers have no gaps.
 */
function spaceBehind({ offset, size, index }: Volume, onDisk: readonly Volume[], diskSize: number): number {
  const partitions = onDisk.filter((each) => each.index);
  if (!offset)
    return partitions.every((each) => (each.index ?? 0) <= partitions.length) && index === partitions.length
      ? diskSize - sum(partitions)
      : 0;
  const later = partitions.flatMap((each) => ((each.offset ?? 0) > offset ? (each.offset ?? []) : []));
  return Math.min(diskSize, ...later) - offset - size;
}

function installFindings(stack: string, node: string, configuration: string, installed?: Disk): Finding[] {
  const wanted = installed && configuredDisk(configuration);
  if (!installed || !wanted || canTakeName(installed.dev_path, wanted) || selects(wanted, installed)) return [];
  return [
    {
      node,
      kind: "install-disk",
      reason: `Talos is on ${installed.dev_path}, which \`installDisk\` does not select`,
      next: () =>
        `select that disk, or follow the steps that ${stackFileCommand(`replace ${stack} <node>`, stack)} prints`,
    },
  ];
}

function sum(volumes: readonly Volume[]): number {
  return volumes.reduce((total, { size }) => total + size, 0);
}

function gib(bytes: number): number {
  return Number((bytes / 2 ** 30).toFixed(1));
}
