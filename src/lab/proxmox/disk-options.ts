/**
 * The options of a disk in the configuration file. Proxmox VE keeps an option that has its default value. The provider
 * writes all of these, and a disk that was attached by hand has none.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmox/nodes/vms/custom_storage_device.go (`EncodeOptions`).
 */
import { speedOptions } from "../../proxmox/vms/manual-settings.ts";
import type { Properties } from "../protocol/properties.ts";

/** Values that the provider reads for a missing option, and plans for one that is not given. */
export const diskDefaults: Properties = {
  aio: "io_uring",
  backup: true,
  cache: "none",
  discard: "ignore",
  iothread: false,
  replicate: true,
  serial: "",
  ssd: false,
};

/** @param disk in the format of `VmLegacy`, in which the provider's own disks omit the options that are false */
export function printOptions(disk: Properties): string[] {
  const isComplete = ["aio", "cache", "replicate"].every((name) => name in disk);
  const options = Object.entries(diskDefaults).flatMap(([name, fallback]) => {
    const value = disk[name] ?? (isComplete ? fallback : "");
    return value === "" ? [] : `${name}=${typeof value === "boolean" ? Number(value) : value}`;
  });
  const limits = Object.entries(speedOptions).flatMap(([key, name]) =>
    disk.speed?.[key] ? `${name}=${disk.speed[key]}` : [],
  );
  return [...options, ...limits].sort();
}

/** @param options by their names in the configuration file */
export function parseOptions(options: Record<string, string>): Properties {
  const known = Object.entries(options).filter(([name]) => name in diskDefaults);
  const limits = Object.entries(speedOptions).filter(([, name]) => name in options);
  return Object.fromEntries([
    ...known.map(([name, value]) => [
      name,
      typeof diskDefaults[name] === "boolean" ? ["1", "on"].includes(value) : value,
    ]),
    ...(limits.length > 0
      ? [["speed", Object.fromEntries(limits.map(([key, name]) => [key, Number(options[name])]))]]
      : []),
  ]);
}
