/** The VM template on Proxmox for machines of Cluster API: an empty disk, and Talos in the drive. */

import type { VmLegacyArgs } from "@muhlba91/pulumi-proxmoxve/vmLegacy.js";
import type { Release } from "../../../config/index.ts";
import type { PublishedImage } from "../../../model/facts.ts";
import type { Client } from "../../../proxmox/group-access.ts";
import { templateDisk } from "../../../proxmox/vms/template-disk.ts";
import { hardware } from "../../../proxmox/vms/vm-arguments.ts";
import { tryUntil } from "../../../util/wait.ts";
import type { TemplateFirewall } from "./template-firewall.ts";

export interface MachineTemplate {
  /** Identifies the image: `v1.11.5-a1b2c3d4e5f6`. */
  name: string;
  tags: string[];
  release: Release;
  image: PublishedImage;
  host: string;
  storage: string;
  /** Resource pool, outside of which the API token cannot create VMs. @default none */
  pool?: string;
  /** @default clones are not filtered */
  firewall?: TemplateFirewall;
}

/**
 * Returns the arguments of the template. A clone boots Talos from the drive, reads its configuration from the drive
 * that the provider adds as ide0, and installs itself on the disk. The provider sets disk size, cores and memory of the
 * clone.
 */
export function vmTemplateArguments(template: MachineTemplate): VmLegacyArgs {
  const { name, tags, release, image, host, storage, pool, firewall } = template;
  return {
    nodeName: host,
    name: `talos-${name.replaceAll(".", "-")}`,
    ...(pool === undefined ? {} : { poolId: pool }),
    description: "Cluster API clones machines from it",
    template: true,
    started: false,
    tags: tags.toSorted(),
    ...hardware(release, storage),
    cpu: { cores: 2, type: "host" },
    memory: { dedicated: 2048 },
    disks: [
      {
        interface: templateDisk.interface,
        datastoreId: storage,
        size: templateDisk.sizeGiB,
        fileFormat: "raw",
        discard: "on",
        ssd: true,
      },
    ],
    cdrom: { interface: "ide2", fileId: image.fileIds[host] },
    ...(firewall && { networkDevices: [{ ...firewall.device, model: "virtio", firewall: true }] }),
    bootOrders: ["scsi0", "ide2"],
    stopOnDestroy: true,
    deleteUnreferencedDisksOnDestroy: false,
  };
}

/** Hosts send their status every ten seconds. */
const listedSeconds = 60;

/**
 * Waits until the list of guests marks a new template as one. Before that, a machine that needs it fails permanently.
 * A timeout is not an error, because the template exists and may not be needed yet.
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: internal/service/vmservice/vm.go (`createVM`).
 */
export async function waitUntilListed(api: Client, vmId: number): Promise<void> {
  await tryUntil(async () => {
    const guests = await api.call<{ vmid: number; template?: number }[]>("GET", "/cluster/resources?type=vm");
    return guests.some(({ vmid, template }) => vmid === vmId && template) ? [] : ["not listed"];
  }, listedSeconds);
}
