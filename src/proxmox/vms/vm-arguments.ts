import type { VmLegacyArgs } from "@muhlba91/pulumi-proxmoxve/vmLegacy.js";
import type { Release } from "../../config/index.ts";
import { additionalMacAddress, bridgeOf } from "../../model/addressing.ts";
import type { ClusterFacts, NodePlan, VmPlan } from "../../model/facts.ts";
import type { NodeImage } from "../../model/node-image.ts";
import type { MachineContext } from "../../talos/infrastructure.ts";
import { guestAgent } from "../../talos/nodes/extension-services.ts";
import { releaseExtensions } from "../../talos/nodes/node-extensions.ts";
import { volumeOwnerId } from "../pod-volumes.ts";
import { inStoredOrder } from "./disk-order.ts";
import { keptDisks, smallVolumeStorages } from "./kept-disks.ts";
import { bootDrive } from "./vm-drive.ts";

/** Returns the hardware of all VMs with Talos, including templates. */
export function hardware(release: Release, storage: string | undefined, image?: NodeImage) {
  return {
    operatingSystem: { type: "l26" },
    machine: "q35",
    bios: "ovmf",
    // Without keys, the firmware is in setup mode, and an ISO for Secure Boot enrolls its own.
    efiDisk: { datastoreId: storage, fileFormat: "raw", type: "4m", preEnrolledKeys: false },
    // The agent only runs if the image contains its extension. Its addresses are not needed.
    ...(hasGuestAgent(release, image) ? { agent: { enabled: true, waitForIp: { disabled: true } } } : {}),
    scsiHardware: "virtio-scsi-pci",
    serialDevices: [{ device: "socket" }],
  };
}

function hasGuestAgent(release: Release, image?: NodeImage): boolean {
  return (image?.extensions ?? releaseExtensions({ extensions: release.extensions })).includes(guestAgent);
}

/**
 * Returns the arguments for a node's VM. The VM boots the ISO while its disk is empty. It gets static addresses from
 * cloud-init, so that it is reachable before Talos is configured, without DHCP or a guest agent.
 */
export function vmArguments(context: MachineContext, node: NodePlan, vm: VmPlan): VmLegacyArgs {
  const { facts, config, shared, image } = context;
  const firewall = context.securityGroup !== undefined;
  const { addresses, release } = facts;
  const before = context.deployed?.nodes.get(node.name);
  const small = smallVolumeStorages(vm.disks, before);
  const drive = before?.cloudInitFile;
  const { sockets } = node.settings;
  const { numa, ballooning, iothread, backup, onBoot, startup } = vm.isImported ? {} : node.settings;
  return {
    nodeName: vm.host,
    vmId: vm.vmId,
    name: node.name,
    ...(shared.proxmox.pool === undefined ? {} : { poolId: shared.proxmox.pool }),
    description: descriptionOf(facts, node),
    tags: tagsOf(context, node),
    ...hardware(release, small.efiDisk, node.image),
    cpu: {
      cores: vm.cores / (sockets ?? 1),
      type: vm.cpuType,
      ...(sockets ? { sockets } : {}),
      ...(numa ? { numa } : {}),
    },
    // The kubelet relies on the memory that it has found at its start, so the balloon never takes any.
    memory: { dedicated: vm.memoryMiB, ...(ballooning ? { floating: vm.memoryMiB } : {}) },
    // I/O threads need a controller for each disk. The disks keep their LUNs.
    ...(iothread ? { scsiHardware: "virtio-scsi-single" } : {}),
    ...(onBoot === undefined ? {} : { onBoot }),
    ...(startup
      ? { startup: { order: startup.order, upDelay: startup.upSeconds, downDelay: startup.downSeconds } }
      : {}),
    disks: inStoredOrder(keptDisks(vm.disks, before), before?.diskOrder).map((disk) => ({
      interface: disk.interface,
      datastoreId: disk.storage,
      size: disk.sizeGiB,
      fileFormat: "raw",
      discard: "on",
      ssd: true,
      ...(iothread ? { iothread } : {}),
      ...(backup === undefined ? {} : { backup }),
    })),
    // The machine type q35 only has ide0 and ide2.
    cdrom: { interface: bootDrive, fileId: image.fileIds[vm.host] },
    initialization: {
      interface: "ide2",
      datastoreId: small.cloudInit,
      // When this drive moves to another storage, the provider recreates it in its stored format, and only raw suits
      // every storage. Set the format only for the move: a block volume reports none, so the VM would restart in every
      // run.
      ...(drive && drive.format !== "raw" && drive.storage !== small.cloudInit ? { fileFormat: "raw" } : {}),
      ipConfigs: [ipConfig(context, node)],
    },
    bootOrders: ["scsi0", bootDrive],
    networkDevices: [
      {
        bridge: bridgeOf(addresses, vm.host),
        macAddress: node.macAddress?.toUpperCase(),
        mtu: addresses.mtu,
        firewall,
        ...(addresses.vlanId === undefined ? {} : { vlanId: addresses.vlanId }),
      },
      ...(node.settings.networkDevices ?? []).map(({ bridge, vlanId, mtu }, index) => ({
        bridge,
        macAddress: additionalMacAddress(addresses.clusterId, node.suffix, index + 1).toUpperCase(),
        mtu,
        firewall,
        ...(vlanId === undefined ? {} : { vlanId }),
      })),
    ],
    ...hostDevices(node, before?.withoutFirmware),
    ...(config.machine.diskEncryption === "tpm" ? { tpmState: { datastoreId: small.tpmState, version: "v2.0" } } : {}),
    // Restarts the VM if its hardware changes; a hook drains the node first. Without an agent, the provider would stop
    // the VM without a shutdown.
    rebootAfterUpdate: hasGuestAgent(release, node.image) && (before?.vmId === undefined || before.hasAgent === true),
    // Migrates the VM to another host instead of replacing it.
    migrate: true,
    // Talos ignores a shutdown request without an agent. A removed node has already been drained.
    stopOnDestroy: true,
    // Keep volumes that have the VM's ID but aren't attached when the VM is deleted. Don't update an existing VM just
    // to set this, because that update would store its manual changes, and the next one would revert them with a
    // restart. `VmDeletions` checks such a VM for these volumes instead.
    ...(before?.vmId === undefined || before.keepsUnreferenced || vm.vmId === volumeOwnerId
      ? { deleteUnreferencedDisksOnDestroy: false }
      : {}),
  };
}

/**
 * Uses mappings for the host's devices, because other methods require the root password. The provider hides the
 * firmware of PCI devices by default, but drivers for AMD GPUs need it.
 * @param withoutFirmware mappings that the deployed VM has with hidden firmware. They stay so, to avoid a restart
 */
export function hostDevices(
  { gpu, settings }: NodePlan,
  withoutFirmware: readonly string[] = [],
): Pick<VmLegacyArgs, "hostpcis" | "usbs" | "watchdog"> {
  const { pciDevices = [], usbDevices = [] } = settings;
  const pci = [
    ...(gpu ? [{ mapping: gpu.mapping, pcie: true, xvga: gpu.primary }] : []),
    ...pciDevices.map((mapping) => ({ mapping, pcie: true })),
  ];
  const hostpcis = pci.map((device, index) => ({
    device: `hostpci${index}`,
    ...device,
    ...(withoutFirmware.includes(device.mapping) ? {} : { rombar: true }),
  }));
  return {
    ...(hostpcis.length > 0 ? { hostpcis } : {}),
    ...(usbDevices.length > 0 ? { usbs: usbDevices.map((mapping) => ({ mapping })) } : {}),
    ...(settings.watchdog ? { watchdog: { enabled: true, model: "i6300esb", action: "reset" } } : {}),
  };
}

function ipConfig({ facts }: MachineContext, node: NodePlan) {
  return Object.fromEntries(
    facts.addresses.nodeSubnets.map(({ family, gateway }, index) => [
      family,
      { address: node.interfaceAddresses[index], gateway },
    ]),
  );
}

function descriptionOf({ name, purpose, owner, contacts }: ClusterFacts, node: NodePlan): string {
  const role = node.role === "controlplane" ? "control plane" : `worker of pool ${node.pool}`;
  return [
    `${role} of cluster ${name}${purpose ? ` (${purpose})` : ""}`,
    ...(owner ? [`owner: ${owner}`] : []),
    ...(contacts.length > 0 ? [`contacts: ${contacts.join(", ")}`] : []),
  ].join("; ");
}

/** Returns whether the description of a VM is that of a node. Users can have added their own notes. */
export function isNodeDescription(description: string): boolean {
  return clusterInDescription(description) !== undefined;
}

/** Returns the cluster that the description of a node's VM names; undefined for other VMs. */
export function clusterInDescription(description: string): string | undefined {
  return /^(?:control plane|worker of pool \S+) of cluster ([\w-]+)/m.exec(description)?.[1];
}

/**
 * Returns the VM's tags as Proxmox stores them: it sorts them, and only allows lower-case letters, digits and some
 * other characters.
 */
function tagsOf({ facts, shared }: MachineContext, node: NodePlan): string[] {
  const tags = [
    "talos",
    facts.name,
    node.role,
    facts.purpose,
    facts.owner,
    ...(node.settings.tags ?? []),
    ...Object.entries(shared.tags).map(([key, value]) => (value ? `${key}-${value}` : key)),
  ];
  const valid = tags.map((tag) =>
    tag
      .toLowerCase()
      .replace(/[^a-z0-9_.-]+/g, "-")
      .replace(/^[^a-z0-9_]+|-+$/g, ""),
  );
  return [...new Set(valid.filter((tag) => tag !== ""))].sort();
}
