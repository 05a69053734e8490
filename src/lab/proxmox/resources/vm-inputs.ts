import { z } from "zod";
import { contains, parseRange } from "../../../model/ranges.ts";
import { isUnknown, type Properties } from "../../protocol/properties.ts";
import type { CheckFailure } from "../../protocol/provider.ts";
import { unsupported, withSome } from "../../schema/check-inputs.ts";

/**
 * Defaults from the provider's schema. False, zero and empty ones are not added to the inputs, and `rombar` has none,
 * although the SDK documents it.
 */
export const vmDefaults: Properties = {
  acpi: true,
  agent: { timeout: "15m", type: "virtio" },
  bios: "seabios",
  cdrom: { interface: "ide3" },
  cpu: { cores: 1, sockets: 1, type: "qemu64" },
  deleteUnreferencedDisksOnDestroy: true,
  disks: [
    {
      aio: "io_uring",
      backup: true,
      cache: "none",
      datastoreId: "local-lvm",
      discard: "ignore",
      replicate: true,
      size: 8,
    },
  ],
  efiDisk: { datastoreId: "local-lvm", type: "2m" },
  initialization: { datastoreId: "local-lvm" },
  keyboardLayout: "en-us",
  memory: { dedicated: 512 },
  networkDevices: [{ bridge: "vmbr0", enabled: true, model: "virtio" }],
  onBoot: true,
  operatingSystem: { type: "other" },
  purgeOnDestroy: true,
  rebootAfterUpdate: true,
  scsiHardware: "virtio-scsi-pci",
  serialDevices: [{ device: "socket" }],
  started: true,
  tabletDevice: true,
  timeoutClone: 1800,
  timeoutCreate: 1800,
  timeoutMigrate: 1800,
  timeoutReboot: 1800,
  timeoutShutdownVm: 1800,
  timeoutStartVm: 1800,
  timeoutStopVm: 300,
  tpmState: { datastoreId: "local-lvm", version: "v2.0" },
  watchdog: { action: "none", model: "i6300esb" },
};

const format = z.enum(["qcow2", "raw", "vmdk"]);

export const vmType = withSome({
  bios: z.enum(["ovmf", "seabios"]),
  machine: z
    .string()
    .regex(
      /^$|^(pc|pc(-i440fx)?-\d+(\.\d+)+(\+pve\d+)?|q35(,viommu=(intel|virtio))?|pc-q35-\d+(\.\d+)+(\+pve\d+)?)$/,
      "a machine type",
    ),
  name: z
    .string()
    .regex(/^$|^[a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?(\.[a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?)*$/, "a DNS name"),
  vmId: z.int().min(100).max(999_999_999),
  scsiHardware: z.enum(["lsi", "lsi53c810", "virtio-scsi-pci", "virtio-scsi-single", "megasas", "pvscsi"]),
  cdrom: withSome({
    interface: z.string().regex(/^(ide[0-3]|sata[0-5]|scsi([0-9]|1[0-3]))$/, "one of ide0-3, sata0-5, scsi0-13"),
    fileId: z.string().regex(/^$|^none$|^cdrom$|^[^:/]+:iso\/[^/]+$/, "an ISO file's ID such as local:iso/x.iso"),
  }),
  cpu: withSome({ cores: z.int().min(1).max(1024) }),
  disks: z.array(
    withSome({
      discard: z.enum(["ignore", "on"]),
      fileFormat: format,
      interface: z
        .string()
        .regex(/^(scsi([0-9]|[12][0-9]|30)|sata[0-5]|virtio([0-9]|1[0-5]))$/, "scsi0-30, sata0-5 or virtio0-15"),
      serial: z.string().max(20),
      size: z.int().min(1).max(131_072),
    }),
  ),
  efiDisk: withSome({ fileFormat: format, type: z.enum(["2m", "4m"]) }),
  hostpcis: z.array(withSome({ device: z.string().regex(/^hostpci([0-9]|1[0-5])$/, "hostpci0-15") })),
  initialization: withSome({
    interface: z.string().regex(/^$|^(ide[0-3]|sata[0-5]|scsi([0-9]|[12][0-9]|30))$/, "ide0-3, sata0-5 or scsi0-30"),
  }),
  memory: withSome({ dedicated: z.int().min(64).max(268_435_456) }),
  networkDevices: z.array(
    withSome({
      macAddress: z.mac(),
      mtu: z.int().min(0).max(65_520),
      vlanId: z.int().min(0).max(4094),
    }),
  ),
  operatingSystem: withSome({ type: z.enum(["l26", "other"]) }),
  tags: z.array(z.string().regex(/^[a-z0-9_][a-z0-9_\-+.]*$/, "a tag in lower case")),
  tpmState: withSome({ version: z.enum(["v1.2", "v2.0"]) }),
  watchdog: withSome({ action: z.enum(["debug", "none", "pause", "poweroff", "reset", "shutdown"]) }),
});

/** Returns the problems that the provider and Proxmox report before a VM is created. */
export function validateVm(inputs: Properties): CheckFailure[] {
  const failures = unsupported(inputs, ["amdSev", "clone", "vga"]);
  const { cdrom, initialization } = inputs;
  if (cdrom && cdrom.interface === initialization?.interface) {
    failures.push({ property: "cdrom.interface", reason: `${cdrom.interface} is taken by the cloud-init drive` });
  }
  for (const [index, disk] of (Array.isArray(inputs.disks) ? inputs.disks : []).entries()) {
    if (!disk.interface) failures.push({ property: `disks[${index}].interface`, reason: "Missing required argument" });
  }
  failures.push(...ipConfigs(inputs));
  return failures;
}

function ipConfigs({ initialization }: Properties): CheckFailure[] {
  const configs: Properties[] = initialization?.ipConfigs ?? [];
  return configs.flatMap((ipConfig, index) =>
    ["ipv4", "ipv6"].flatMap((family): CheckFailure[] => {
      const property = `initialization.ipConfigs[${index}].${family}`;
      const { address, gateway } = ipConfig[family] ?? {};
      if (isUnknown(address) || isUnknown(gateway) || address === undefined) return [];
      if (address === "dhcp" || (family === "ipv6" && address === "auto")) {
        return gateway ? [{ property: `${property}.gateway`, reason: `must be left out with "${address}"` }] : [];
      }
      const form = family === "ipv4" ? /^\d+(\.\d+){3}\/\d{1,2}$/ : /^[0-9a-fA-F:]*:[0-9a-fA-F:]*\/\d{1,3}$/;
      if (!form.test(address)) {
        return [{ property: `${property}.address`, reason: `must be in CIDR notation, got "${address}"` }];
      }
      if (gateway && !contains(parseRange(address), parseRange(gateway))) {
        return [{ property: `${property}.gateway`, reason: `gateway ${gateway} is outside of ${address}` }];
      }
      return [];
    }),
  );
}
