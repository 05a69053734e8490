/**
 * Finds data that a new volume would overwrite. Talos does not read an MBR, so it treats such a disk as empty.
 * Source: github.com/siderolabs/talos, v1.14.1: controllers/block/internal/volumes/disk.go (`CheckDiskForProvisioning`).
 */
import { cli } from "../../config/command-name.ts";
import { documentsOf } from "../../machines/config/configuration-diff.ts";
import type { Disk, NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { describeDisk, readDisks, type SeenDisk, wipeHint } from "./disk-contents.ts";
import { selects } from "./install-disk.ts";
import { type WantedVolume, wantedVolumesIn } from "./wanted-volumes.ts";

/** Checks the volumes for which a configuration makes a running node search a disk. @throws Error if it does not answer */
export async function newVolumeProblem(
  node: NodeAddress,
  running: string,
  next: string,
  talosctl: Talosctl,
): Promise<string | undefined> {
  const before = wantedVolumesIn(documentsOf(running));
  const changed = [...wantedVolumesIn(documentsOf(next)).values()].filter(({ label, match, min }) => {
    const old = before.get(label);
    return !old || old.match !== match || min < old.min;
  });
  if (changed.length === 0) return undefined;
  const command = (args: string): string => `${cli("talosctl")} -n ${node.address} ${args}`;
  return overwriteProblem(changed, await readDisks(node, talosctl), command);
}

/** Counts each disk that matches, because their order can change at a boot. @param command returns a line for `talosctl` */
export function overwriteProblem(
  volumes: Iterable<WantedVolume>,
  disks: readonly SeenDisk[],
  command: (args: string) => string,
): string | undefined {
  for (const { name, label, match, min } of volumes) {
    if (disks.some(({ contents }) => contents?.includes(label))) continue;
    const disk = disks.find(
      (each) => each.looksEmpty && !each.readonly && each.size > (min || 0) && isMatch(match, each),
    );
    if (disk)
      return (
        `its volume ${name} can overwrite ${describeDisk(disk)}, which Talos treats as empty; ` +
        `exclude that disk in \`diskMatch\`, or disconnect it; ${wipeHint(disk, command)}`
      );
  }
  return undefined;
}

/** Evaluates CEL for a data disk. Returns false for anything but simple conditions that are joined by `&&`. */
function isMatch(match: string, disk: Disk): boolean {
  return match.split("&&").every((text) => {
    const term = text.trim();
    if (term === "!system_disk" || term === "true") return true;
    const [, not, flag] = /^(!?)disk\.(rotational|readonly|cdrom)$/.exec(term) ?? [];
    if (flag) return Boolean(disk[flag as keyof Disk]) === !not;
    const [, size, unit = ""] = /^disk\.size *([<>]=? *\d+)u(?: *\* *(\w+))?$/.exec(term) ?? [];
    if (size) return selects({ size: `${size}${unit}` }, disk);
    const [, link] = /^["']([^"']*)["'] in disk\.symlinks$/.exec(term) ?? [];
    if (link) return selects(link, disk);
    const [, key, operator, value] = /^disk\.(\w+) *([=!]=) *["']([^"']*)["']$/.exec(term) ?? [];
    return key !== undefined && ((disk[key as keyof Disk] ?? "") === value) === (operator === "==");
  });
}
