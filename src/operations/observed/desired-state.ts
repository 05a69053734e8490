/** Describes the differences between a stack file and its state, which the next `up` applies. Pure functions. */
import type { NodePlan } from "../../model/facts.ts";
import type { StoredNode } from "./stored-state.ts";

type Named = readonly { name: string }[];

/** Describes the VMs that the stack file gives other cores, memory or disks. */
export function sizeChanges(stored: readonly StoredNode[], wanted: readonly NodePlan[]): string[] {
  const byName = new Map(stored.map((node) => [node.name, node]));
  return wanted.flatMap(({ name, vm, settings }) => {
    const { size, disks = [] } = byName.get(name) ?? {};
    if (!vm || !size) return [];
    // Compare the cores per socket for an imported VM without `sockets` in the stack file, because it keeps its
    // sockets.
    const cores = vm.isImported && !settings.sockets ? size.cores / size.sockets : size.cores;
    // Skip the disks of an imported VM, which can have other interfaces than the planned ones.
    const resized = (vm.isImported ? [] : vm.disks).flatMap(({ interface: slot, sizeGiB }) => {
      const before = disks.find((disk) => disk.interface === slot);
      if (!before) return `add disk ${slot} to ${name}`;
      return changed(`disk ${slot} of ${name}`, `${before.sizeGiB} GiB`, `${sizeGiB} GiB`);
    });
    const removed = vm.isImported
      ? []
      : disks.filter((old) => !vm.disks.some((disk) => disk.interface === old.interface));
    return [
      ...changed(`the cores of ${name}`, cores, vm.cores),
      ...changed(`the memory of ${name}`, `${size.memoryMiB} MiB`, `${vm.memoryMiB} MiB`),
      ...resized,
      ...removed.map((disk) => `remove disk ${disk.interface} from ${name}`),
    ];
  });
}

export function changed<T extends string | number>(what: string, stored: T, wanted: T): string[] {
  return stored === wanted ? [] : [`change ${what} from ${stored} to ${wanted}`];
}

export function addedAndRemoved(kind: string, stored: Named, wanted: Named): string[] {
  const only = (these: Named, others: Named) => these.filter(({ name }) => !others.some((each) => each.name === name));
  return [
    ...only(wanted, stored).map(({ name }) => `add ${kind} ${name}`),
    ...only(stored, wanted).map(({ name }) => `remove ${kind} ${name}`),
  ];
}
