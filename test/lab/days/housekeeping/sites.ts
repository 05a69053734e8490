/** The sites of the days with housekeeping: two nodes with two data disks of one size, on local storage. */
import type { Edit } from "../steps.ts";

/** By their kinds: LVM-thin, ZFS, and a shared directory. */
export const storages = ["local-lvm", "local-zfs", "nfs"] as const;

/** Returns the given storage, or the next one if that is the present one. */
export function otherStorage(present: string | undefined, wanted: string = storages[1]): string {
  const twice: string[] = [...storages, ...storages];
  return twice.slice(twice.indexOf(wanted)).find((each) => each !== present) ?? wanted;
}

export const nodes = ["lunacp01", "lunawk01"] as const;

export const edits: Edit[] = [
  { file: "shared", set: "proxmox.storages.local-lvm", to: { content: ["images"] } },
  { file: "shared", set: "proxmox.storages.local-zfs", to: { content: ["images"] } },
  { file: "shared", set: "proxmox.storages.nfs", to: { content: ["images"], shared: true } },
  { set: "controlPlanes", to: { count: 1 } },
  { set: "workers", to: { wk: { count: 1 } } },
  { set: "addons", to: {} },
  { set: "nodes", to: { storage: "local-lvm", dataDisksGiB: [10, 10] } },
];

/** Archives in test/lab/stored that a release has deployed from the same edits. */
export const archives = { "a new site": undefined, "a site of version 1.8": "c23112dd-disks" };

export type SiteName = keyof typeof archives;
