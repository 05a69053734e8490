/**
 * Finds VM settings that an administrator has changed by hand, and that an update would revert. They are in
 * `ignoreChanges`, but the provider sends the CPU, the memory and each disk as a whole, with the values from the state.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmUpdate`), disk/disk.go.
 */

import { toBytes } from "../../config/units.ts";
import { devicesDiffer } from "./vm-changes.ts";
import type { VmConfig } from "./vm-control.ts";

type Block = Record<string, unknown>;

interface Vm {
  cpu?: Block;
  memory?: Block;
  disks?: { interface?: string; speed?: Block }[];
}

/** A name in the configuration file, its value there, and the stored one. */
type Setting = [name: string, actual: unknown, stored: unknown];

/** Options of a disk, by the provider's names. */
export const speedOptions = {
  ...{ iopsRead: "iops_rd", iopsReadBurstable: "iops_rd_max", iopsWrite: "iops_wr", iopsWriteBurstable: "iops_wr_max" },
  ...{ read: "mbps_rd", readBurstable: "mbps_rd_max", write: "mbps_wr", writeBurstable: "mbps_wr_max" },
};

/**
 * Returns the names of the manual settings that an update would revert.
 * @param read returns the configuration with its pending changes. It is only called if the update sends such settings
 */
export async function revertedSettings(
  old: Vm = {},
  next: Vm = {},
  isImported: boolean,
  read: () => Promise<VmConfig>,
): Promise<string[]> {
  const differs = (block: "cpu" | "memory", key: string) =>
    (next[block]?.[key] ?? old[block]?.[key]) !== old[block]?.[key];
  const sent = [
    ...(isImported && (differs("cpu", "cores") || differs("cpu", "sockets")) ? [cpuSettings] : []),
    ...(isImported && differs("memory", "dedicated") ? [memorySettings] : []),
    ...(!isImported && devicesDiffer(old.disks, next.disks) ? [speedSettings] : []),
  ];
  if (sent.length === 0) return [];
  const config = await read();
  const settings = sent.flatMap((settingsOf) => settingsOf(config, old));
  return settings.flatMap(([name, actual, stored]) => (String(actual || 0) === String(stored || 0) ? [] : name));
}

function cpuSettings(config: VmConfig, { cpu = {} }: Vm): Setting[] {
  const { cputype, flags } = optionsIn(String(config.cpu ?? ""), "cputype");
  return [
    // If the VM does not set these two, the provider stores its own defaults, which aren't a difference.
    ["cpu", cputype || cpu.type, cpu.type],
    ["cpuunits", config.cpuunits ?? cpu.units, cpu.units],
    ["cpu flags", flags, (cpu.flags as string[] | undefined)?.join(";")],
    ["sockets", config.sockets ?? 1, cpu.sockets ?? 1],
    ["numa", Number(config.numa), Number(cpu.numa)],
    ["cpulimit", Number(config.cpulimit), cpu.limit],
    ["vcpus", config.vcpus, cpu.hotplugged],
  ];
}

function memorySettings(config: VmConfig, { memory = {} }: Vm): Setting[] {
  return [["balloon", config.balloon, memory.floating]];
}

function speedSettings(config: VmConfig, { disks = [] }: Vm): Setting[] {
  return disks.flatMap(({ interface: disk = "", speed }) => {
    const options = optionsIn(String(config[disk] ?? ""), "file");
    const limits = Object.entries(speedOptions);
    return limits.map(([key, name]): Setting => [`${name} of ${disk}`, Number(options[name]), speed?.[key]]);
  });
}

/** Parses Proxmox VE's `key=value,...` format. @param first key for a value that has none, such as a disk's `file` */
export function optionsIn(text: string, first: string): Record<string, string | undefined> {
  return Object.fromEntries(text.split(",").map((part) => (part.includes("=") ? part.split("=") : [first, part])));
}

/** Returns the option `size` of a disk, rounded down as by the provider; 0 if it is missing. */
export function sizeGiBIn(size = ""): number {
  return Math.floor(toBytes(Number.parseFloat(size), /[KMGT]$/.exec(size)?.[0], 1024) / 2 ** 30) || 0;
}
