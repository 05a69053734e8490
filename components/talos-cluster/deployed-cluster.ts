/** Reads what the state of a stack says about the resources of `TalosCluster`. */
import { withoutUndefined } from "../../src/addons/merge.ts";
import type { DeployedNode } from "../../src/model/facts.ts";
import { types } from "../../src/model/resource-types.ts";
import type { StoredResources } from "../../src/model/stored-resources.ts";
import { haSettings } from "../../src/proxmox/ha/state.ts";
import { hasEmptyEntry, isEmptied, isPodVolume } from "../../src/proxmox/vms/vm-changes.ts";

/** Returns the nodes that have a VM or a configuration, by name. */
export function nodesIn(own: StoredResources): Map<string, DeployedNode> {
  const nodes = new Map<string, DeployedNode>();
  for (const { name, type, outputs } of own) {
    if (type === types.vm) nodes.set(name, { ...nodes.get(name), ...nodeOf(name, outputs) });
    if (type === types.haResource) nodes.set(name, { ...nodes.get(name), haSettings: haSettings(outputs) });
    if (type !== types.configurationApply) continue;
    const hash = outputs.machineConfigurationHash;
    const applied = typeof hash === "string" ? { configurationHash: hash } : {};
    const sent =
      outputs.endpoint && outputs.endpoint !== outputs.node ? { configuredAt: String(outputs.endpoint) } : {};
    nodes.set(name, { ...nodes.get(name), address: String(outputs.node), ...applied, ...sent });
  }
  return nodes;
}

function nodeOf(name: string, outputs: Record<string, unknown>): DeployedNode {
  const { vmId, nodeName, agent, started, disks, hostpcis, networkDevices, scsiHardware } = outputs;
  const {
    ipConfigs,
    datastoreId: storage,
    fileFormat: format,
  } = (outputs.initialization ?? {}) as {
    datastoreId?: string;
    fileFormat?: string;
    ipConfigs?: Record<string, { address?: string; gateway?: string } | null>[];
  };
  const { efiDisk, tpmState } = outputs as Record<string, { datastoreId?: string } | undefined>;
  const bootAddresses = Object.values(ipConfigs?.[0] ?? {}).flatMap((each) => each?.address?.match(/^.+(?=\/)/) ?? []);
  const [device] = Array.isArray(networkDevices) ? networkDevices : [];
  const order = Array.isArray(disks) ? disks.map((disk) => String(disk?.interface ?? "")) : [];
  const gaps = [
    ...(hasEmptyEntry(disks, "interface") ? ["disks" as const] : []),
    ...(hasEmptyEntry(networkDevices, "macAddress") ? ["networkDevices" as const] : []),
  ];
  return withoutUndefined<DeployedNode>({
    vmId: Number(vmId),
    host: typeof nodeName === "string" ? nodeName : undefined,
    vmName: typeof outputs.name === "string" && outputs.name !== name ? outputs.name : undefined,
    hasAgent: (agent as { enabled?: boolean } | undefined)?.enabled === true || undefined,
    isOff: started === false || undefined,
    isEmptied: isEmptied(outputs) || undefined,
    disks: Array.isArray(disks)
      ? disks
          .filter((disk) => disk?.interface && !isPodVolume(disk.pathInDatastore))
          .map((disk) => ({
            interface: String(disk.interface),
            sizeGiB: Number(disk.size),
            storage: String(disk.datastoreId),
          }))
      : undefined,
    keepsUnreferenced: outputs.deleteUnreferencedDisksOnDestroy === false || undefined,
    diskOrder: order.some((name, index) => name !== `scsi${index}`) ? order : undefined,
    smallVolumes: efiDisk && { efiDisk: efiDisk.datastoreId, tpmState: tpmState?.datastoreId, cloudInit: storage },
    cloudInitFile: storage && format ? { storage, format } : undefined,
    takenDisk: Array.isArray(disks) ? disks.find((disk) => isPodVolume(disk?.pathInDatastore))?.interface : undefined,
    gaps: gaps.length > 0 ? gaps : undefined,
    scsiHardware: (scsiHardware as string | undefined) || undefined,
    osType: (outputs.operatingSystem as { type?: string } | undefined)?.type ?? undefined,
    withoutFirmware: Array.isArray(hostpcis)
      ? hostpcis.flatMap(({ mapping, rombar }) => (rombar ? [] : mapping))
      : undefined,
    pciMappings: Array.isArray(hostpcis) ? hostpcis.map(({ mapping }) => String(mapping)) : undefined,
    macAddress: typeof device?.macAddress === "string" ? device.macAddress.toLowerCase() : undefined,
    // The provider returns the VLAN ID 0 for an untagged device, which becomes undefined here.
    network:
      typeof device?.bridge === "string"
        ? { bridge: device.bridge, vlanId: Number(device.vlanId) || undefined }
        : undefined,
    bootAddresses: bootAddresses.length > 0 ? bootAddresses : undefined,
    bootGateway: ipConfigs?.[0]?.ipv4?.gateway || undefined,
  });
}
