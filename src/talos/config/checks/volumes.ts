/**
 * Reports volumes that would find no space on the system disk. Talos creates EPHEMERAL first, and by default with all
 * free space.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/controllers/block/internal/volumes.
 */

import { toBytes } from "../../../config/units.ts";
import type { NodePlan } from "../../../model/facts.ts";
import { ownPartitions } from "../../nodes/system-partitions.ts";
import { unencryptedRisk } from "../partition-encryption.ts";
import { documentId, listAt, type Plain, settingAt } from "../patches/stack-patches.ts";
import { entryPath } from "./files.ts";
import { type Check, findingAt } from "./subject.ts";

const selector = "provisioning.diskSelector.match";

const example = "{ apiVersion: v1alpha1, kind: VolumeConfig, name: EPHEMERAL, provisioning: { maxSize: 40GiB } }";

export const systemDiskVolumes: Check = (subject) => {
  const { documents, node } = subject;
  const volumes = volumesOnSystemDisk(documents, node);
  if (isEphemeralUnlimited(documents, node)) {
    const message = "gets no space on the system disk, because Talos first gives all of it to EPHEMERAL";
    const hint = `set a size for EPHEMERAL with a patch: ${example}`;
    return volumes.flatMap((volume) => findingAt(subject, selector, { message, hint }, documentId(volume)));
  }
  const diskGiB = node?.vm?.disks[0]?.sizeGiB;
  const last = volumes.at(-1);
  if (diskGiB === undefined || !last) return [];
  const ephemeral = ephemeralOf(documents, node);
  const sizes = [
    settingAt(ephemeral, "provisioning.maxSize"),
    ...volumes.map((each) => settingAt(each, "provisioning.minSize")),
  ];
  const neededGiB = sizes.reduce<number>((sum, size) => sum + gibOf(size, diskGiB), 0);
  if (neededGiB < diskGiB) return [];
  const message = `does not fit on the system disk of ${diskGiB} GiB: EPHEMERAL and the volumes need ${Math.round(neededGiB)} GiB`;
  return findingAt(subject, selector, { message, hint: "raise diskGiB, or lower the sizes" }, documentId(last));
};

/** Warns about a partition without encryption, such as that of etcd, if EPHEMERAL is encrypted. */
export const unencryptedPartitions: Check = (subject) => {
  const isEncrypted = (label: string) =>
    subject.documents.some((each) => documentId(each) === `VolumeConfig/${label}` && each.encryption !== undefined);
  if (!isEncrypted("EPHEMERAL") && !settingAt(subject.main, "machine.systemDiskEncryption.ephemeral")) return [];
  const message = "moves data out of the encrypted EPHEMERAL to a partition without encryption";
  const finding = {
    message,
    hint: "set encryption in this document too",
    isWarning: true,
    risk: unencryptedRisk,
    needsNewNodes: true,
  } as const;
  return ownPartitions(subject.documents)
    .filter((label) => !isEncrypted(label))
    .flatMap((label) => findingAt(subject, "provisioning", finding, `VolumeConfig/${label}`));
};

/**
 * Warns about a volume's disk selector or minimum size that `talosctl` drops when it merges a later patch without them.
 * Seen with 1.11.5 to 1.14.1.
 */
export const droppedProvisioning: Check = (subject) =>
  subject.documents.flatMap((document) =>
    [selector, "provisioning.minSize"].flatMap((key) => {
      if (!/VolumeConfig$/.test(String(document.kind)) || settingAt(document, key) !== undefined) return [];
      const id = documentId(document);
      const own = subject.patches.map(({ content }) => content).filter((content) => documentId(content) === id);
      const later = own.slice(own.findLastIndex((content) => settingAt(content, key) !== undefined) + 1);
      if (JSON.stringify(later).includes('"$patch"')) return [];
      const message = `has no effect, because Talos drops it when it merges a later patch of ${document.name}`;
      return findingAt(
        subject,
        key,
        { message, hint: "repeat it in the last patch of that volume", isWarning: true },
        id,
      );
    }),
  );

/**
 * Warns about a relative `maxSize`, such as `50%` or `-10GiB`, of a volume that grows. Every entry of `userVolumes`
 * without `maxSizeGiB` grows. Talos only resolves that size when it creates the volume, and a volume cannot shrink
 * again.
 * Source: github.com/siderolabs/talos, v1.14.1: controllers/block/internal/volumes (grow.go, partition.go).
 */
export const outgrownLimits: Check = (subject) =>
  subject.documents.flatMap((document) => {
    const size = String(settingAt(document, "provisioning.maxSize"));
    const grows = document.kind === "UserVolumeConfig" && settingAt(document, "provisioning.grow") === true;
    if (!grows || size === "100%" || !/^-|%$/.test(size)) return [];
    const message = `only applies until the next boot, because ${document.name} has \`grow: true\``;
    const finding = { message, hint: "set an absolute size, such as 100GiB", isWarning: true } as const;
    return findingAt(subject, "provisioning.maxSize", finding, documentId(document));
  });

/** Returns the volumes that can only be partitions of the system disk. @param node @default its disks are unknown */
export function volumesOnSystemDisk(documents: readonly Plain[], node?: NodePlan): Plain[] {
  return documents.filter((document) => {
    const { kind, volumeType = "partition" } = document;
    const isPartition = /^(User|Raw|Swap)VolumeConfig$/.test(String(kind)) && volumeType === "partition";
    return isPartition && selectsSystemDisk(String(settingAt(document, selector) ?? ""), node);
  });
}

/** Returns whether EPHEMERAL takes all free space of the system disk. */
export function isEphemeralUnlimited(documents: readonly Plain[], node?: NodePlan): boolean {
  const ephemeral = ephemeralOf(documents, node);
  return (
    ephemeral !== undefined && [undefined, "100%"].includes(settingAt(ephemeral, "provisioning.maxSize") as string)
  );
}

/** Returns the settings of EPHEMERAL; undefined if it is on another disk. */
function ephemeralOf(documents: readonly Plain[], node?: NodePlan): Plain | undefined {
  const ephemeral = documents.find((document) => documentId(document) === "VolumeConfig/EPHEMERAL") ?? {};
  return selectsSystemDisk(String(settingAt(ephemeral, selector) ?? "system_disk"), node) ? ephemeral : undefined;
}

function selectsSystemDisk(match: string, node?: NodePlan): boolean {
  if (/!\s*\(?\s*system_disk|system_disk\s*(==\s*false|!=\s*true)/.test(match)) return false;
  const [, device] = match.match(/dev_path\s*==\s*["']([^"']+)/) ?? [];
  const isNamed = /\bsystem_disk\b/.test(match) || (device !== undefined && device === node?.metal?.installDisk);
  return hasOneDisk(node) || (isNamed && !match.includes("||"));
}

/** Returns whether a VM certainly has only its system disk. A passed-through device could be another disk. */
function hasOneDisk(node?: NodePlan): boolean {
  return node?.vm?.disks.length === 1 && !node.gpu && !node.settings.pciDevices && !node.settings.usbDevices;
}

/** Parses a size such as `100GB`, `40GiB`, `50%` or `-10GiB`, which leaves that much of the disk; 0 for other values. */
function gibOf(size: unknown, diskGiB: number): number {
  const [, minus, count, unit = "", binary] = String(size).match(/^(-?)([\d.]+)\s*([kmgt%]?)(i?)b?$/i) ?? [];
  if (count === undefined) return 0;
  const gib =
    unit === "%" ? (diskGiB * Number(count)) / 100 : toBytes(Number(count), unit, binary ? 1024 : 1000) / 2 ** 30;
  return minus ? diskGiB - gib : gib;
}

/** Reports entries of `machine.disks` that name the system disk or a missing disk, with which Talos does not boot. */
export const partitionedDisks: Check = (subject) => {
  const { vm, metal } = subject.node ?? {};
  return listAt(subject.main, "machine.disks").flatMap(({ device }) => {
    if (!hasOneDisk(subject.node) && device !== metal?.installDisk) return [];
    return entryPath(subject, "machine.disks", (disk) => disk.device === device).map((place) => ({
      path: `${place}.device`,
      value: device,
      message: `is not a data disk of ${subject.node?.name}, and the node would not boot`,
      hint: vm ? "set dataDisksGiB and userVolumes instead" : "set userVolumes instead",
    }));
  });
};
