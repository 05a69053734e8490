/**
 * Describes the disk, NICs and topology labels of a node on Proxmox VE, and loads the optional VM resources on demand.
 */
import { createRequire } from "node:module";
import { undeletableVms } from "../model/offline.ts";
import type { OwnMachines } from "../talos/infrastructure.ts";
import { hasKernelLinkNames } from "../talos/nodes/link-names.ts";

const require = createRequire(import.meta.url);

/** Device name of the disk scsi0, if the VM has no other one. Linux names disks in the order in which they answer. */
export const installDisk = "/dev/sda";

/**
 * Selects scsi0, which has the LUN 0: `/pci0000:00/0000:00:05.0/0000:01:01.0/virtio2/host2/target2:0:0/2:0:0:0`. Disks on
 * USB devices and controllers that are passed through also have that LUN, but are not below `virtio`.
 */
const systemDisk = { busPath: "*/virtio*:0:0:0" };

/** Predictable names contain the PCI slot: net0 to net5 are ens18 to ens23. Further devices are on another bus. */
const firstSlot = 18;
const adjacentSlots = 6;

export const proxmox: OwnMachines = {
  describe: ({ vm, image, settings }, { platform, kernelArguments }) => {
    const hasKernelNames = hasKernelLinkNames(platform, image?.kernelArguments ?? kernelArguments);
    const nameOf = (index: number) => (hasKernelNames ? `eth${index}` : `ens${firstSlot + index}`);
    const devices = 1 + (settings.networkDevices?.length ?? 0);
    const named = hasKernelNames ? devices : Math.min(devices, adjacentSlots);
    return {
      installDisk,
      systemDisk,
      networkInterface: nameOf(0),
      linkNames: Array.from({ length: named }, (_, index) => nameOf(index)),
      labels: vm ? topology(vm.host) : {},
    };
  },
};

type Protection = typeof import("./ha/resources.ts").createHighAvailability;

/**
 * Adds the VMs with `ha` to the high availability of Proxmox VE. Other clusters do not load the HA part of the
 * provider's SDK.
 */
export function protectVms(...args: Parameters<Protection>): ReturnType<Protection> {
  if (!args[0].facts.nodes.some(({ vm, settings }) => vm && settings.ha)) return [];
  return (require("./ha/resources.ts") as typeof import("./ha/resources.ts")).createHighAvailability(...args);
}

type Parking = typeof import("./vms/vm-parked.ts").keepVm;

/** Keeps the VMs of removed nodes on hosts that wait for repair. */
export function parkVms(context: Parameters<Parking>[1], opts: Parameters<Parking>[2]): void {
  for (const vm of undeletableVms(context.facts.nodes, context.deployed)) {
    if (!context.shared.proxmox.hosts[vm.host]?.offline) continue;
    (require("./vms/vm-parked.ts") as typeof import("./vms/vm-parked.ts")).keepVm(vm, context, opts);
  }
}

/** A Proxmox cluster is a region, and its hosts are zones, so that replicas are spread over the hosts. */
function topology(host: string): Record<string, string> {
  return { "topology.kubernetes.io/region": "proxmox", "topology.kubernetes.io/zone": host };
}
