/** VMs that another tool has created. With Orrery's firmware, disks or drives, they would no longer boot. */
import type { NodeOverride } from "../../config/index.ts";
import type { Problem } from "../../config/problems.ts";

/** Inputs that such a VM keeps: all except its name, host, cores and memory, and the provider's own settings. */
export const keptHardware = [
  ..."acpi agent amdSev audioDevice bios bootOrders cdrom description disks efiDisk hookScriptFileId".split(" "),
  ..."hostpcis hotplug initialization keyboardLayout kvmArguments machine networkDevices numas onBoot".split(" "),
  ..."operatingSystem poolId protection rngs scsiHardware serialDevices smbios startup tabletDevice".split(" "),
  ..."tags tpmState usbs vga virtiofs watchdog".split(" "),
  ..."affinity architecture flags hotplugged limit numa sockets type units".split(" ").map((key) => `cpu.${key}`),
  ..."floating hugepages keepHugepages shared".split(" ").map((key) => `memory.${key}`),
];

const hardwareKeys = ["storage", "cpuType", "gpu", "pciDevices", "usbDevices", "networkDevices"] as const;

/** Reports settings of imported VMs that would have no effect. */
export function importedVmProblems(overrides: Record<string, NodeOverride>): Problem[] {
  return Object.entries(overrides).flatMap(([name, override]) =>
    hardwareKeys
      .filter((key) => override.imported && override[key] !== undefined)
      .map((key) => ({
        path: `overrides.${name}.${key}`,
        message: "has no effect, because an imported VM keeps its hardware",
        hint: "remove it, and change the VM in Proxmox VE",
      })),
  );
}
