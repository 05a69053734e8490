/** Decides whether erasing a node's disks would lose the data of a persistent volume. Pure functions. */

import { rolloutSetting } from "../../config/rollout.ts";
import type { NodePlan } from "../../model/facts.ts";
import type { Observation } from "../../model/observation.ts";
import type { Mounts } from "../observed/storage/volume-mounts.ts";
import type { Copy, VolumeCopies } from "../observed/storage/volume-types.ts";

export type DiskPlan = Pick<NodePlan, "vm" | "settings"> & {
  /** The kind of disk under each mounted folder, as the node reports it. @default unknown */
  mounts?: Mounts;
  /** Folders that cannot be decrypted without the system disk. @default none */
  locked?: string[];
};

export interface Erasure {
  node: string;
  /** The node's disk layout, if only its system disk is erased. @default all its disks are erased */
  keepsDataDisks?: DiskPlan;
  /** Other nodes that lose all their disks in the same run. @default none */
  leaving?: readonly string[];
  /** `rollout.trustedVolumeDrivers`. @default none */
  trustedVolumeDrivers?: readonly string[];
}

const setting = (): string => rolloutSetting("trustedVolumeDrivers");

/** Returns why a node must keep its disks, and how the user can proceed; undefined if no data is lost. */
export function volumeLoss(seen: Observation<VolumeCopies>, erasure: Erasure): string | undefined {
  const { node, keepsDataDisks, leaving = [], trustedVolumeDrivers: trusted = [] } = erasure;
  if (!seen.isKnown) {
    if (trusted.includes("*")) return undefined;
    return `its volumes are unknown (${seen.reason}): make the Kubernetes API available, or add "*" to ${setting()} if the node has no data that you need`;
  }
  const certain: EndangeredVolumes[] = [];
  const doubtful = seen.value.unlocated.map(({ label, driver }) => ({ label, driver }));
  const subject = keepsDataDisks ? "its system disk" : "it";
  for (const { driver, volumes, copies, harmOf } of seen.value.holdings) {
    const own = copies.filter((copy) => copy.node === node);
    const others = copies.filter((copy) => copy.node !== node && leaving.includes(copy.node));
    const harmOn = (...disks: Disk[]) => {
      const lost = own.filter((copy) => !keepsDataDisks || disks.includes(diskOf(copy, keepsDataDisks)));
      return lost.length > 0 ? harmOf([...lost, ...others]) : undefined;
    };
    const harm = harmOn("system");
    const lockedOut = harmOn("system", "locked");
    const without = others.length > 0 ? `without ${listOf(others.map((copy) => copy.node))}, ` : "";
    if (harm) certain.push({ before: `${without}${subject} has ${harm.what}`, volumes, hint: harm.hint });
    else if (lockedOut) {
      const before = `its system disk has the key (\`lockToState\`) of a user volume with ${lockedOut.what}`;
      certain.push({ before, volumes, hint: lockedOut.hint });
    } else if (harmOn("system", "locked", "unknown")) doubtful.push(...volumes.map((label) => ({ label, driver })));
  }
  const doubts = doubtful
    .filter(({ driver }) => !trusted.includes(driver) && !trusted.includes("*"))
    .map(({ label, driver }) => ({
      before: `Orrery cannot tell whether ${subject} has the only copy of the volumes of`,
      volumes: [label],
      hint: `check where the driver ${driver} keeps their data, then add it to ${setting()}`,
    }));
  return describe([...certain, ...doubts]);
}

interface EndangeredVolumes {
  /** Text before the names of the volumes. */
  before: string;
  volumes: string[];
  hint: string;
}

function describe(findings: EndangeredVolumes[]): string | undefined {
  const groups = Map.groupBy(findings, ({ before, hint }) => before + hint).values();
  const texts = [...groups].map(
    (same) => `${same[0]?.before} ${listOf(same.flatMap(({ volumes }) => volumes))}: ${same[0]?.hint}`,
  );
  return texts.join("; ") || undefined;
}

function listOf(names: string[]): string {
  return [...new Set(names)].sort().join(", ");
}

type Disk = "system" | "data" | "locked" | "unknown";

/**
 * Returns the kind of disk that holds a copy of a volume. The node's reported mounts decide. Without them, user volumes
 * are in `/var/mnt/<name>`, and all other folders are on the system disk.
 */
export function diskOf(
  { path, isDevice }: Pick<Copy, "path" | "isDevice">,
  { vm, settings, mounts, locked = [] }: DiskPlan,
): Disk {
  if (locked.some((each) => `${path}/`.startsWith(`${each}/`))) return "locked";
  const folder = Object.keys(mounts ?? {})
    .sort()
    .findLast((each) => `${path}/`.startsWith(`${each}/`));
  const seen = mounts?.[folder ?? ""];
  if (seen) return seen;
  if (vm && vm.disks.length < 2) return "system";
  if (isDevice) return "data";
  if (path === undefined) return "unknown";
  const volume = settings.userVolumes?.find(({ name }) => `${path}/`.startsWith(`/var/mnt/${name}/`));
  // A folder in /var/mnt that the settings don't list can be a user volume from a patch, on any disk.
  if (!volume) return path.startsWith("/var/mnt/") ? "unknown" : "system";
  if (/(?<!!\s*)system_disk/.test(volume.diskMatch)) return "system";
  // The node has not mounted the volume, for example because it is not deployed yet.
  if (mounts) return "unknown";
  return volume.diskMatch.includes("system_disk") && !volume.diskMatch.includes("||") ? "data" : "unknown";
}
