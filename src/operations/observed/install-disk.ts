import { toBytes } from "../../config/units.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { settingAt } from "../../talos/config/patches/stack-patches.ts";
import type { InstallDisk } from "../clients/cluster-nodes.ts";
import type { Disk } from "../clients/talos-resources.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";

/** Returns the path of the disk on which Talos would stay, although `installDisk` selects another one. */
export async function otherSystemDisk(
  at: NodeAddress,
  wanted: InstallDisk | undefined,
  talosctl: Talosctl,
): Promise<string | undefined> {
  const disk = wanted && (await talosctl.systemDisk(at));
  return wanted && disk && !selects(wanted, disk) ? disk.dev_path : undefined;
}

/** Returns the disks that `installDisk` selects. Talos installs itself on the first one. */
export function selectedDisks<D extends Disk>(wanted: InstallDisk, disks: readonly D[]): D[] {
  return disks
    .filter(
      (disk) =>
        (typeof wanted === "string" ? !disk.readonly && !disk.cdrom : isWritable(disk)) && selects(wanted, disk),
    )
    .sort((a, b) => (a.dev_path < b.dev_path ? -1 : 1));
}

export function isWritable({ transport, readonly, cdrom }: Disk): boolean {
  return Boolean(transport) && !readonly && !cdrom;
}

/**
 * Returns whether `installDisk` may have selected a USB disk by accident. One that was left plugged in can take the name
 * `/dev/sda`, and looks empty if it has no partitions and a format without a signature, such as VeraCrypt's.
 * @param others the machine's other disks on which Talos could be installed
 */
export function isStrayUsbDisk(wanted: InstallDisk, target: Disk, others: readonly Disk[]): boolean {
  if (target.transport !== "usb" || others.length === 0) return false;
  if (typeof wanted === "string") return !/^\/dev\/disk\/by-(id|path)\//.test(wanted);
  const { type: _type, size: _size, ...identity } = wanted;
  const isNamed = Object.values(identity).some((pattern) => /[^*]/.test(pattern));
  return !isNamed || others.some((disk) => disk.transport !== "usb" && selects(identity, disk));
}

/** Returns the disk in a machine configuration; undefined if it has conditions that {@link selects} does not support. */
export function configuredDisk(configuration: string): InstallDisk | undefined {
  const install = settingAt(mainDocumentOf(configuration), "machine.install") ?? {};
  const { disk, diskSelector } = install as { disk?: string; diskSelector?: Exclude<InstallDisk, string> };
  if (!diskSelector) return disk;
  const isSupported = Object.keys(diskSelector).every((key) => /^(model|serial|wwid|busPath|type|size)$/.test(key));
  return isSupported ? diskSelector : undefined;
}

export function selects(wanted: InstallDisk, disk: Disk): boolean {
  if (typeof wanted === "string") return [disk.dev_path, ...(disk.symlinks ?? [])].includes(wanted);
  const { transport, rotational = false } = disk;
  const isType: Record<string, boolean> = {
    nvme: transport === "nvme",
    sd: transport === "mmc",
    hdd: rotational,
    ssd: !rotational,
  };
  return (
    matches(wanted.model, disk.model) &&
    matches(wanted.serial, disk.serial) &&
    matches(wanted.wwid, disk.wwid) &&
    matches(wanted.busPath, disk.bus_path) &&
    (wanted.type === undefined || isType[wanted.type] === true) &&
    (wanted.size === undefined || hasSize(wanted.size, disk.size))
  );
}

/** The only wildcard is `*`, which also matches a slash. */
function matches(pattern = "*", value = ""): boolean {
  return new RegExp(`^${pattern.replace(/\W/g, (sign) => (sign === "*" ? ".*" : `\\${sign}`))}$`).test(value);
}

function hasSize(condition: string, bytes: number): boolean {
  const [[operator], limit] = [/^[<>=]+/.exec(condition) ?? ["="], bytesIn(condition)];
  return operator.includes(bytes === limit ? "=" : bytes < limit ? "<" : ">");
}

/** Returns the size in a disk selector's condition, in bytes. @param condition such as `>= 100GB` */
export function bytesIn(condition: string): number {
  const [, amount, prefix, binary] = /([\d.]+)\s*([KMGTP])?(I)?/.exec(condition.toUpperCase()) ?? [];
  return Math.floor(toBytes(Number(amount), prefix, binary ? 1024 : 1000));
}
