/** Volumes that a CSI plugin attaches to running VMs. Their names contain the ID of a VM that does not exist. */
import type { DiskHost } from "../kubernetes/attachments.ts";
import type { Properties } from "../protocol/properties.ts";
import type { DataCenter } from "./datacenter.ts";
import { fileKey, type VmState } from "./state.ts";

/** Returns the disks of all VMs for the CSI plugin, which finds a node's VM by its name. */
export function diskHost(dataCenter: DataCenter): DiskHost {
  const all = () => Object.values(dataCenter.state.vms);
  return {
    plug(node, volume) {
      const vm = all().find(({ config }) => config.name === node);
      return vm ? plug(dataCenter, vm, volume) : `no VM is called ${node}`;
    },
    isShared: (storage) => dataCenter.state.storages[storage]?.shared === true,
    unplug(volume) {
      for (const vm of all()) {
        const names = Object.keys(vm.plugged ?? {}).filter((name) => vm.plugged?.[name] === volume);
        for (const name of names) unplug(dataCenter, vm, name, "csi.detach");
      }
    },
  };
}

/** Uses the first free SCSI interface from 1 on. */
function plug({ state, world }: DataCenter, vm: VmState, volume: string): string | undefined {
  for (let lun = 1; lun < 30; lun += 1) {
    const name = `scsi${lun}`;
    if (vm.volumes[name] || vm.plugged?.[name]) continue;
    vm.plugged = { ...vm.plugged, [name]: volume };
    state.volumes = { [fileKey(state, vm.host, volume)]: { sizeGiB: 1 }, ...state.volumes };
    world.record("csi.attach", `vm/${vm.vmId}`, { disk: name, volume });
    return undefined;
  }
  return "no free lun found";
}

/**
 * Detaches a volume from an interface. A running guest loses it immediately, and the volume is kept.
 * @param kind of the recorded event
 */
export function unplug({ world }: DataCenter, vm: VmState, name: string, kind: "csi.detach" | "vm.unplug"): void {
  const { [name]: volume, ...others } = vm.plugged ?? {};
  if (volume === undefined) return;
  vm.plugged = others;
  world.record(kind, `vm/${vm.vmId}`, { disk: name, volume });
}

/** Returns the volumes attached to a VM, in the format of `VmLegacy`. */
export function pluggedDisks(dataCenter: DataCenter, vm: VmState): Properties[] {
  return Object.entries(vm.plugged ?? {}).map(([name, volume]) => {
    const [datastoreId = "", pathInDatastore = ""] = volume.split(":");
    return { interface: name, datastoreId, pathInDatastore, size: pluggedSizeGiB(dataCenter, vm, volume) };
  });
}

export function pluggedSizeGiB({ state }: DataCenter, vm: VmState, volume: string): number {
  return state.volumes?.[fileKey(state, vm.host, volume)]?.sizeGiB ?? 0;
}

/**
 * Returns why a VM cannot be migrated: Proxmox does not move images and other VMs' volumes between local storages.
 * Source: github.com/proxmox/qemu-server, PVE/QemuMigrate.pm (`scan_local_volumes`).
 */
export function migrationProblem({ state }: DataCenter, vm: VmState): string | undefined {
  const image: string = vm.config.cdrom?.fileId ?? "";
  if (state.storages[image.split(":")[0] ?? ""]?.shared === false) {
    return `can't migrate local disk '${image}': local cdrom image`;
  }
  const local = Object.values(vm.plugged ?? {}).find((volume) => !state.storages[volume.split(":")[0] ?? ""]?.shared);
  if (local === undefined) return undefined;
  const owner = /vm-(\d+)-/.exec(local)?.[1];
  return `can't migrate local disk '${local}': owned by other VM (owner = VM ${owner})`;
}
