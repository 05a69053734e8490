/** Files that storages write to the disks of machines. They show where data really is, whatever Kubernetes reports. */
import type { WorldState } from "../world/state.ts";
import type { RunningNode } from "./interface.ts";

/** Content by path. */
export type Files = Record<string, string>;

/** Returns the files of the disk with a path. The lab puts all user volumes on data disks. */
export function diskWith({ parts }: WorldState, node: RunningNode | undefined, path: string): Files | undefined {
  const key = node?.hardware?.key ?? "";
  const machine = parts.talos?.machines[key];
  if (!machine) return undefined;
  if (!path.startsWith("/var/mnt/")) {
    machine.systemFiles ??= {};
    return machine.systemFiles;
  }
  const owner = parts.proxmox?.vms[Number(key.slice("vm/".length))] ?? machine;
  owner.dataFiles ??= {};
  return owner.dataFiles;
}
