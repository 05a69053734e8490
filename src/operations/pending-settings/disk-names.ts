/**
 * Reports disks that a node's configuration selects by kernel name (`/dev/sda`), which can change at a reboot, and
 * suggests a stable selector for each. Talos finds its existing system disk and partitions by their labels, so a swap
 * of names moves none of them.
 */
import { leavesOf } from "../../config/leaf-values.ts";
import { canTakeName, kernelNamesIn, namesCanChange } from "../../model/disk-names.ts";
import { documentsOf } from "../../talos/config/configuration-diff.ts";
import { type Plain, settingAt } from "../../talos/config/patches/stack-patches.ts";
import type { Disk } from "../clients/talos-resources.ts";
import type { Volume } from "../clients/talosctl.ts";
import { configuredDisk, isWritable } from "../observed/install-disk.ts";
import { stableInstallDisk, stableMatch, stablePath } from "../observed/stable-selectors.ts";
import { wantedVolumesIn } from "../observed/storage/desired-volumes.ts";
import type { Finding } from "./finding.ts";

interface Machine {
  name: string;
  /** Whether the stack file selects its system disk. */
  hasInstallDisk: boolean;
  /** Path of the disk on which Talos is installed. */
  system: string;
  disks: readonly Disk[];
  volumes: readonly Volume[];
}

export function diskNameFindings(machine: Machine, configuration: string): Finding[] {
  const { disks, system, volumes } = machine;
  const diskAt = (path: string) => disks.find(({ dev_path }) => dev_path === path);
  const finding = (reason: string, advice: string | undefined): Finding => ({
    node: machine.name,
    kind: "disk-name",
    reason: `${reason}, and ${namesCanChange}`,
    next: () => advice ?? "select the disk by its size or type",
  });
  const hasSeveral = disks.filter(isWritable).length > 1;
  const findings: Finding[] = [];

  const [wanted, installed] = [configuredDisk(configuration), diskAt(system)];
  if (machine.hasInstallDisk && installed && canTakeName(system, wanted) && (hasSeveral || wanted !== system)) {
    const selector = stableInstallDisk(installed, disks);
    const now = wanted === system ? "" : `, but Talos is now on ${system}`;
    findings.push(finding(`\`installDisk\` is ${wanted}${now}`, selector && `set \`installDisk: ${selector}\``));
  }

  const documents = documentsOf(configuration);
  for (const { name, label, match, hasNoPartition } of wantedVolumesIn(documents).values()) {
    const names = kernelNamesIn(match);
    const place = volumes.find((volume) => volume.label === label && volume.index)?.disk;
    const disk = place === undefined ? undefined : diskAt(place);
    if (names.length === 0 || (!hasSeveral && disk && names.includes(disk.dev_path))) continue;
    if (!disk || hasNoPartition) {
      findings.push(...names.map((path) => ofName(`the selector of the volume ${name}`, path, stableMatch)));
      continue;
    }
    const own = place === system ? "system_disk" : stableMatch(disk, disks)?.replace(/^/, "!system_disk && ");
    const reason = `the volume ${name} is on ${place}, its selector names ${names.join(", ")}`;
    findings.push(finding(reason, own && `select the disk on this node with \`${own}\``));
  }

  findings.push(
    ...namedDisksIn(documents).map(({ setting, path }) =>
      ofName(setting, path, setting.startsWith("ExistingVolume") ? stableMatch : stablePath),
    ),
  );
  return findings;

  /** Suggests a selector for the disk that has this name now. Only the user can tell whether it is the right disk. */
  function ofName(setting: string, path: string, select: (disk: Disk, all: readonly Disk[]) => string | undefined) {
    const disk = diskAt(path);
    const selector = disk && select(disk, disks);
    const list = "select the disk by its serial number or its link in /dev/disk/by-id";
    const size = disk && `${Math.round(disk.size / 1e9)} GB`;
    return finding(
      `${setting} names ${path}`,
      selector ? `if the ${size} disk that now has this name is the right one, use \`${selector}\`` : list,
    );
  }
}

/** Returns the kernel names in settings other than volumes and the install disk. Talos resolves these at each boot. */
export function namedDisksIn(documents: readonly Plain[]): { setting: string; path: string }[] {
  return documents.flatMap((document) => {
    const { kind, name } = document;
    if (/^((User|Raw|Swap)?Volume|UnattendedInstall)Config$/.test(String(kind))) return [];
    const setting = kind ? [kind, name ?? []].flat().join(" ") : "`machine.disks`";
    const leaves = leavesOf(kind ? document : settingAt(document, "machine.disks"));
    return [...new Set(leaves.flatMap(({ leaf }) => kernelNamesIn(leaf)))].map((path) => ({ setting, path }));
  });
}
