/** Files that storages write to the disks of machines. They show where data really is, whatever Kubernetes reports. */
import type { WorldState } from "../world/state.ts";
import type { RunningNode } from "./interface.ts";
import { hasFailed } from "./user-volumes.ts";

/** Content by path. */
export type Files = Record<string, string>;

/** Returns the files of the disk with a path. The lab puts all user volumes on data disks, unless they have failed. */
export function diskWith(
  { parts }: WorldState,
  node: Pick<RunningNode, "hardware"> | undefined,
  path: string,
): Files | undefined {
  const key = node?.hardware?.key ?? "";
  const machine = parts.talos?.machines[key];
  if (!machine) return undefined;
  const [, volume] = /^\/var\/mnt\/([^/]+)/.exec(path) ?? [];
  if (volume === undefined || hasFailed(machine, volume)) {
    machine.systemFiles ??= {};
    return machine.systemFiles;
  }
  const owner = parts.proxmox?.vms[Number(key.slice("vm/".length))] ?? machine;
  owner.dataFiles ??= {};
  return owner.dataFiles;
}

/** Returns the contents of the files on all disks. The folder of a volume contains the name of that volume. */
export function contentsOfDisks({ parts }: WorldState): Set<string> {
  const machines = Object.values(parts.talos?.machines ?? {});
  const disks = [
    ...machines.map(({ systemFiles }) => systemFiles),
    ...[...machines, ...Object.values(parts.proxmox?.vms ?? {})].map(({ dataFiles }) => dataFiles),
  ];
  return new Set(disks.flatMap((files) => Object.values(files ?? {})));
}
