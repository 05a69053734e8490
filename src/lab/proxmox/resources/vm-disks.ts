/**
 * The disks in an update. The provider decides on moves and resizes by comparing the plan with its state, and not with
 * the VM. `stored` are the disks in that state.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go
 * (`vmPlanDiskLocationAndSizeChanges`) and disk/disk.go (`Update`).
 */
import { isRecord, type Properties } from "../../protocol/properties.ts";
import { diskDefaults } from "../disk-options.ts";
import type { VmState } from "../state.ts";
import { diskAt } from "../vm-disks.ts";

/** Options that the lab compares with the state. */
const compared = ["datastoreId", "size", ...Object.keys(diskDefaults)];

/** Returns the options that the lab only compares with the last inputs. */
export function otherOptions({ disks = [] }: Properties): Properties {
  const others = (disk: Properties) => Object.entries(disk).filter(([key]) => !compared.includes(key));
  return { disks: disks.map((disk: Properties) => Object.fromEntries(others(disk))) };
}

function storedAs(stored: Properties[], { interface: name }: Properties): Properties | undefined {
  return stored.find((each) => each.interface === name);
}

/** Returns the disks of the inputs, with the stored values of ignored options. */
export function plannedDisks(disks: Properties[], stored: Properties[] = [], ignoreChanges: string[]): Properties[] {
  return disks.map((disk, index) => {
    const isIgnored = (key: string) => [index, "*"].some((at) => ignoreChanges.includes(`disks[${at}].${key}`));
    const ignored = stored[index] ? compared.filter(isIgnored) : [];
    if (!isRecord(disk) || ignored.length === 0) return disk;
    const plan = {
      ...disk,
      ...Object.fromEntries(ignored.map((key) => [key, stored[index]?.[key] ?? diskDefaults[key]])),
    };
    return Object.fromEntries(Object.entries(plan).filter(([, value]) => (value ?? "") !== ""));
  });
}

export function disksDiffer(stored: Properties[] | undefined, planned: Properties[] | undefined): boolean {
  if (!stored || !Array.isArray(planned) || planned.length === 0) return false;
  const differs = (disk: Properties) =>
    compared.some((key) => (storedAs(stored, disk)?.[key] ?? diskDefaults[key]) !== (disk[key] ?? diskDefaults[key]));
  return stored.length !== planned.length || planned.some(differs);
}

export function movedDisks(stored: Properties[], planned: Properties[]): Properties[] {
  return planned.filter((disk) => (storedAs(stored, disk) ?? disk).datastoreId !== disk.datastoreId);
}

/**
 * Returns the disks of the new configuration. Whichever volume is on an interface gets the planned options,
 * and keeps its format and size. Disks that the plan lacks are detached.
 */
export function sentDisks(vm: VmState, stored: Properties[], planned: Properties[]): Properties[] {
  const moved = movedDisks(stored, planned);
  return planned.map((disk) => {
    const volume = vm.volumes[disk.interface];
    if (!volume) return disk;
    const datastoreId = moved.includes(disk) ? disk.datastoreId : volume.storage;
    return { ...disk, datastoreId, size: volume.sizeGiB, fileFormat: (diskAt(vm, disk.interface) ?? disk).fileFormat };
  });
}

/** The provider does not resize attached volumes of other VMs, and reports no error. */
export function resizedDisks({ volumes }: VmState, stored: Properties[], planned: Properties[]): Properties[] {
  return planned.filter((disk) => {
    const volume = volumes[disk.interface];
    return volume && !volume.takenOver && (storedAs(stored, disk)?.size ?? volume.sizeGiB) < disk.size;
  });
}

/** The provider only compares the sizes after it has rewritten the configuration, and has converted the VM to a template. */
export function assertNoShrinking({ vmId, volumes }: VmState, stored: Properties[], planned: Properties[]): void {
  const disk = planned.find(
    (each) => !volumes[each.interface]?.takenOver && each.size < (storedAs(stored, each) ?? each).size,
  );
  if (disk) throw new Error(`Cannot shrink resize vm:${disk.interface} in VM ${vmId}, it is not supported!`);
}
