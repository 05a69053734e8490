/**
 * Creates and enlarges the partitions of EPHEMERAL, and of user, raw and swap volumes.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/block/internal/volumes (locate.go,
 * disk.go, grow.go, and `CompareVolumeConfigs`).
 */
import { bytesIn, selects } from "../../operations/observed/install-disk.ts";
import { contentsOf, erase, keyOf, specOf, systemDiskOf } from "./disks.ts";
import type { LabDisk, Yaml } from "./interface.ts";
import type { Machine, WantedVolume } from "./state.ts";

const ephemeral: WantedVolume = { label: "EPHEMERAL", match: "system_disk", minGiB: 2, grows: true };

const prefixes: Record<string, string> = { UserVolumeConfig: "u-", RawVolumeConfig: "r-", SwapVolumeConfig: "s-" };

/** Returns the volumes in the order of their creation. */
export function wantedVolumes(documents: Yaml[]): WantedVolume[] {
  const gibOf = (size: unknown): number | undefined =>
    /^\d[^%]*$/.test(String(size)) ? bytesIn(String(size)) / 2 ** 30 : undefined;
  const volumeOf = ({ provisioning = {}, encryption }: Yaml, usual: WantedVolume): WantedVolume => {
    const { diskSelector: { match = usual.match } = {}, minSize, maxSize, grow = usual.grows } = provisioning;
    const [, minus, amount] = /^(-?)(.*)$/.exec(String(maxSize)) ?? [];
    const part = amount?.endsWith("%") ? Number.parseInt(amount, 10) / 100 : undefined;
    const share = part === undefined ? {} : { maxShare: minus ? 1 - part : part };
    // Only the creation reads the minus sign of a size.
    const limit = { maxGiB: gibOf(amount), ...(minus && part === undefined && { isMaxSpared: true }) };
    const key = encryption?.keys?.some(({ tpm }: Yaml) => tpm) ? { hasTpmKey: true as const } : {};
    return { ...usual, match, minGiB: gibOf(minSize) ?? usual.minGiB, ...limit, ...share, ...key, grows: grow };
  };
  const volumes = documents
    .filter(({ kind, volumeType = "partition" }) => kind in prefixes && volumeType === "partition")
    .map((each) =>
      volumeOf(each, { label: `${prefixes[each.kind]}${each.name}`, match: "", minGiB: 0.1, grows: false }),
    );
  const limitOf = ({ maxGiB = Number.MAX_VALUE }: WantedVolume): number => maxGiB;
  volumes.sort(
    (a, b) => Number(a.grows) - Number(b.grows) || limitOf(a) - limitOf(b) || a.label.localeCompare(b.label),
  );
  const own = documents.find(({ kind, name }) => kind === "VolumeConfig" && name === ephemeral.label);
  return [volumeOf(own ?? {}, ephemeral), ...volumes];
}

function volumesOf({ active }: Machine): WantedVolume[] {
  const { userVolumes = [] } = active ?? {};
  return !active || userVolumes[0]?.label === ephemeral.label ? userVolumes : [ephemeral, ...userVolumes];
}

/** Deletes a partition, so that the next boot creates it again. */
export function dropPartition(machine: Machine, dropped: string): void {
  for (const [key, partitions] of Object.entries(machine.partitions ?? {}))
    Object.assign(machine.partitions ?? {}, { [key]: partitions.filter(({ label }) => label !== dropped) });
}

/**
 * Creates the missing volumes, which Talos tries again and again, and returns their statuses by ID. Only creates
 * EPHEMERAL on bare metal with a single disk: the lab only knows `installDisk`, and assumes that the other disks fit.
 */
export function provision(machine: Machine): Record<string, object> {
  const { disks } = machine.hardware;
  const volumes = volumesOf(machine).slice(0, disks.length === 1 && !disks[0]?.busPath ? 1 : undefined);
  return Object.fromEntries(volumes.map((each) => [each.label, locate(machine, each)]));
}

export function hasFailed(machine: Machine, volume: string): boolean {
  return isFailed(machine, `u-${volume}`);
}

function isFailed(machine: Machine, label: string): boolean {
  return (provision(machine)[label] as Yaml | undefined)?.phase === "failed";
}

/** Returns the label of a volume that has a TPM key and is not ready. */
export function pendingTpmVolume(machine: Machine): string | undefined {
  return volumesOf(machine).find(({ label, hasTpmKey }) => hasTpmKey && isFailed(machine, label))?.label;
}

/** Only a boot enlarges a partition, and only into the space directly behind it. */
export function growVolumes(machine: Machine): void {
  for (const disk of machine.hardware.disks) {
    const last = machine.partitions?.[keyOf(disk)]?.at(-1);
    const wanted = volumesOf(machine).find(({ label }) => label === last?.label);
    if (!last || !wanted?.grows) continue;
    const possible = last.sizeGiB + freeGiB(machine, disk);
    last.sizeGiB = Math.max(last.sizeGiB, Math.min(possible, wanted.maxGiB ?? possible));
  }
}

function locate(machine: Machine, volume: WantedVolume): object {
  const { label, match, minGiB, maxGiB = Number.MAX_VALUE, maxShare = 1 } = volume;
  const disks = machine.hardware.disks.toSorted((a, b) => a.name.localeCompare(b.name));
  for (const disk of disks) {
    const found = contentsOf(machine, disk).partitions.find((each) => each.label === label);
    if (found)
      return { phase: "ready", type: "partition", parentLocation: `/dev/${disk.name}`, size: found.sizeGiB * 2 ** 30 };
  }
  const matching = disks.filter((disk) => match.split("&&").every((term) => holds(term.trim(), disk, machine)));
  // Talos does not read a DOS table, and overwrites it.
  const hasMbr = (disk: LabDisk): boolean => contentsOf(machine, disk).format === "dos";
  const usable = matching.filter((disk) => ["", "dos", "gpt"].includes(contentsOf(machine, disk).format));
  const disk = usable.find((each) => (hasMbr(each) ? each.sizeGiB : freeGiB(machine, each)) > minGiB);
  if (!disk) {
    const counts = `${usable.length} have not enough space, ${matching.length - usable.length} have wrong format, 0 have other issues`;
    const errorMessage =
      matching.length === 0
        ? "no disks matched selector for volume"
        : `no disks matched for volume (${matching.length} matched selector): ${counts}`;
    return { phase: "failed", type: "partition", errorMessage };
  }
  if (hasMbr(disk)) erase(machine, disk);
  const free = freeGiB(machine, disk);
  const sizeGiB = volume.isMaxSpared ? free - maxGiB : Math.min(maxGiB, maxShare * free);
  const format = { "r-": "", "s-": "swap" }[label.slice(0, 2)] ?? "xfs";
  const partition = { format, label, sizeGiB };
  machine.partitions ??= {};
  machine.partitions[keyOf(disk)] = [...(machine.partitions[keyOf(disk)] ?? []), partition];
  return locate(machine, volume);
}

function freeGiB(machine: Machine, disk: LabDisk): number {
  return contentsOf(machine, disk).partitions.reduce((free, { sizeGiB }) => free - sizeGiB, disk.sizeGiB);
}

/** Evaluates one condition of a CEL expression. One that the lab cannot decide is true. */
function holds(term: string, disk: LabDisk, machine: Machine): boolean {
  if (term === "system_disk") return disk.name === systemDiskOf(machine);
  if (term === "!system_disk") return disk.name !== systemDiskOf(machine);
  const [, comparison, unit] = /^disk\.size *([<>]=? *\d+)u *\* *(\w+)$/.exec(term) ?? [];
  if (comparison) return selects({ size: `${comparison}${unit}` }, specOf(disk));
  const [, key = "", value] = /^disk\.(\w+) *== *["']([^"']*)["']$/.exec(term) ?? [];
  const known: Yaml = disk.busPath ? {} : { dev_path: `/dev/${disk.name}`, ...disk.properties };
  return !(key in known) || known[key] === value;
}
