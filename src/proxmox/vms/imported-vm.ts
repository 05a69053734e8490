/**
 * Keeps the hardware of VMs that another tool has created. With Orrery's firmware, disks or drives, they would no
 * longer boot.
 */
import type { VmLegacyArgs } from "@muhlba91/pulumi-proxmoxve/vmLegacy.js";
import type { NodeOverride } from "../../config/index.ts";
import type { Problem } from "../../config/problems.ts";
import type { DeployedNode } from "../../model/facts.ts";

/** Inputs that such a VM keeps: all except its name, host, cores and memory, and the provider's own settings. */
const keptHardware = [
  ..."acpi agent amdSev audioDevice bios bootOrders cdrom description disks efiDisk hookScriptFileId".split(" "),
  ..."hostpcis hotplug initialization keyboardLayout kvmArguments machine networkDevices numas onBoot".split(" "),
  ..."operatingSystem poolId protection rngs scsiHardware serialDevices smbios startup tabletDevice".split(" "),
  ..."tags tpmState usbs vga virtiofs watchdog".split(" "),
  ..."affinity architecture flags hotplugged limit numa sockets type units".split(" ").map((key) => `cpu.${key}`),
  ..."floating hugepages keepHugepages shared".split(" ").map((key) => `memory.${key}`),
  // Outputs that the provider would compute again in every run after a network device was added by hand.
  ..."ipv4Addresses ipv6Addresses networkInterfaceNames".split(" "),
];

/**
 * Returns the arguments of an imported VM, and in `ignoreChanges` the inputs that keep their stored values. The
 * provider cannot leave the SCSI controller or the OS type unset: it would choose another controller, and it rejects an
 * empty OS type. If they are unset, both therefore get Proxmox VE's default value.
 * Source: pve.proxmox.com/pve-docs/qm.conf.5.html (`scsihw`, `ostype`).
 */
export function importedArguments(planned: VmLegacyArgs, before: DeployedNode = {}) {
  const unset: Partial<VmLegacyArgs> = {
    ...(before.vmId !== undefined && !before.scsiHardware ? { scsiHardware: "lsi" } : {}),
    ...(before.osType === "" ? { operatingSystem: { type: "other" } } : {}),
  };
  // Without `sockets` in the stack file, `cores` are those of each socket that the VM has.
  const followed = [...Object.keys(unset), ...(planned.cpu && "sockets" in planned.cpu ? ["cpu.sockets"] : [])];
  return {
    // The provider must not restart the VM, bypassing Orrery's health checks, for a setting that it has read
    // differently.
    args: { ...planned, ...unset, rebootAfterUpdate: false } satisfies VmLegacyArgs,
    ignoreChanges: keptHardware.filter((name) => !followed.includes(name)),
  };
}

const hardwareKeys = [
  ...(["storage", "cpuType", "gpu", "pciDevices", "usbDevices", "networkDevices"] as const),
  ...(["numa", "ballooning", "iothread", "backup", "onBoot", "startup", "tags"] as const),
];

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
