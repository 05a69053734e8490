/**
 * Builds disk selectors that still match if the kernel gives the disk another device name. Each function returns
 * undefined if no property distinguishes the disk from the others.
 */
import { printable } from "../../config/printable.ts";
import type { Disk } from "../clients/talos-resources.ts";

/**
 * Values that are safe in a selector. Talos treats `*` as a wildcard, and quotes and backslashes would need escaping.
 */
const plain = /^[^*"'\\]+$/;

function identityOf(disk: Disk, disks: readonly Disk[]): [key: string, value: string] | undefined {
  const key = (["serial", "wwid", "model", "bus_path"] as const).find(
    (name) => plain.test(disk[name] ?? "") && disks.filter((each) => each[name] === disk[name]).length === 1,
  );
  return key && [key, printable(disk[key] ?? "")];
}

/** Returns a value for `installDisk`. */
export function stableInstallDisk(disk: Disk, disks: readonly Disk[]): string | undefined {
  const [key, value] = identityOf(disk, disks) ?? [];
  return key ? `{ ${key.replace("_p", "P")}: "${value}" }` : stablePath(disk);
}

/** Returns a CEL condition that only the disk meets. @param isExcluded negates it. @default false */
export function stableMatch(disk: Disk, disks: readonly Disk[], isExcluded = false): string | undefined {
  const [key, value] = identityOf(disk, disks) ?? [];
  if (key) return `disk.${key} ${isExcluded ? "!=" : "=="} '${value}'`;
  const path = stablePath(disk);
  return path && (isExcluded ? `!('${path}' in disk.symlinks)` : `'${path}' in disk.symlinks`);
}

/** Returns a udev link in `by-id` or `by-path`. Other links depend on the disk's contents or on the boot order. */
export function stablePath({ symlinks = [] }: Disk): string | undefined {
  const inFolder = (folder: string) =>
    symlinks.find((link) => link.startsWith(`/dev/disk/${folder}/`) && plain.test(link));
  const path = inFolder("by-id") ?? inFolder("by-path");
  return path && printable(path);
}
