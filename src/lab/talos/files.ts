/** Files that storages write to the disks of machines. They show where data really is, whatever Kubernetes reports. */
import type { WorldState } from "../world/state.ts";
import type { RunningNode } from "./interface.ts";
import { isUnmounted } from "./mounts.ts";
import type { Machine } from "./state.ts";

/** Content by path. */
export type Files = Record<string, string>;

/** Returns the files of the disk with a path. The lab puts all user volumes on data disks, unless they are not mounted. */
export function diskWith(
  state: WorldState,
  node: Pick<RunningNode, "hardware"> | undefined,
  path: string,
): Files | undefined {
  const machine = state.parts.talos?.machines[node?.hardware?.key ?? ""];
  if (!machine) return undefined;
  const [, volume] = /^\/var\/mnt\/([^/]+)/.exec(path) ?? [];
  if (volume === undefined || isUnmounted(machine, volume)) {
    machine.systemFiles ??= {};
    return machine.systemFiles;
  }
  return dataFilesOf(state, machine);
}

/** Deletes the files of a user volume, mounted or not. */
export function eraseVolume(state: WorldState, machine: Machine, label: string): void {
  const [files, folder] = [dataFilesOf(state, machine), `/var/mnt/${label.replace(/^u-/, "")}/`];
  for (const path of Object.keys(files)) if (path.startsWith(folder)) delete files[path];
  delete machine.mountFaults?.[label];
}

/** Returns whether a file is on a user volume that its machine has not mounted. */
export function isHidden(state: WorldState, path: string): boolean {
  return Object.values(state.parts.talos?.machines ?? {}).some(
    (machine) => path in dataFilesOf(state, machine) && !diskWith(state, machine, path)?.[path],
  );
}

function dataFilesOf({ parts }: WorldState, machine: Machine): Files {
  const owner = parts.proxmox?.vms[Number(machine.hardware.key.slice("vm/".length))] ?? machine;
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
