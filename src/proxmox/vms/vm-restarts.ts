/**
 * Finds the updates for which the provider restarts a VM. It compares the inputs with its state, and not with the previous
 * inputs, so it also restarts a VM to revert a manual change that an earlier update has read. Pure functions.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmUpdate`: `rebootRequired`
 * and `vmPowerOffForPendingChanges`) and disk/disk.go (`Update`).
 */
import { isObject } from "../../config/is-object.ts";
import { optionsIn } from "./manual-settings.ts";
import { disksGrow, isPodVolume } from "./vm-changes.ts";
import type { VmConfig } from "./vm-control.ts";
import { disksOf, movedVolumes, type VmValues } from "./vm-volumes.ts";

const restarting = [
  ..."acpi agent amdSev audioDevice bios bootOrders cpu efiDisk hostpcis initialization keyboardLayout".split(" "),
  ..."kvmArguments machine memory numas operatingSystem rngs scsiHardware serialDevices tabletDevice".split(" "),
  ..."template tpmState usbs vga virtiofs watchdog".split(" "),
];

/** Properties that keep their stored value if the inputs have none. */
const computed = [
  ...["bootOrders", "cpu.units", "rngs.maxBytes", "rngs.period", "vga"],
  ..."fileFormat interface metaDataFileId networkDataFileId type upgrade userDataFileId vendorDataFileId"
    .split(" ")
    .map((key) => `initialization.${key}`),
];

/** Properties whose changes the program ignores for an installed node. */
const ignored = ["efiDisk.fileFormat", "initialization.ipConfigs"];

/**
 * Returns the names of the inputs for which the provider restarts a running VM, if it is allowed to.
 * @param config of the VM in Proxmox VE, if the update changes its disks
 */
export function restartingInputs(state: VmValues = {}, next: VmValues = {}, config?: VmConfig): string[] {
  const names = restarting.filter((name) => differs(name, state[name], next[name]));
  return config && restartsForDisks(state, next, config) ? [...names, "disks"] : names;
}

/** Missing values, zero, false, empty text and empty lists are equal. @param path without the indexes of lists */
function differs(path: string, stored: unknown, wanted: unknown): boolean {
  if (ignored.includes(path) || (wanted === undefined && computed.includes(path))) return false;
  const isList = Array.isArray(stored) || Array.isArray(wanted);
  if (!isList && !isObject(stored) && !isObject(wanted)) return (stored || 0) !== (wanted || 0);
  const [old, next] = [Object(stored), Object(wanted)];
  const keys = Object.keys({ ...old, ...next }).filter((key) => key !== "__defaults");
  return keys.some((key) => differs(isList ? path : `${path}.${key}`, old[key], next[key]));
}

/**
 * Returns whether a change of disks restarts the VM. The provider compares `aio` and `queues` of each disk with the VM
 * itself. A disk without `aio` differs from every input.
 */
function restartsForDisks(state: VmValues, next: VmValues, config: VmConfig): boolean {
  const hotplug = String(next.hotplug || state.hotplug || "disk").split(",");
  if (disksGrow(state.disks, next.disks) && !hotplug.includes("disk") && !hotplug.includes("1")) return true;
  const moved = movedVolumes(state, next);
  return disksOf(next).some((disk) => {
    // The volume of a pod leaves the interface before the update.
    if (config[disk.interface] === undefined || isPodVolume(config[disk.interface])) return false;
    const { aio, queues = 0 } = optionsIn(String(config[disk.interface]), "file");
    return moved.includes(disk.interface) || aio !== disk.aio || Number(queues) !== (disk.queues ?? 0);
  });
}
