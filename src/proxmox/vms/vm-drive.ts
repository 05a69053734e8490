/**
 * Inserts and ejects the boot image in a VM's CD drive. The provider only fills the drive when it creates the VM. An
 * image on a local storage prevents every migration, so it is taken out after the installation, and put back when the
 * system disk is empty again.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/QemuServer.pm (`vmconfig_update_disk` changes the medium of a
 * running VM; `vmstatus`) and src/PVE/QemuMigrate.pm ("local cdrom image").
 */

import { observe } from "../../model/observation.ts";
import type { ProxmoxApi } from "../api.ts";
import { blindSpot, mediaIn, readReferences } from "../guest-references.ts";
import { pathOf, type VmAddress, type VmConfig } from "./vm-control.ts";
import { isSameVm, readInventory } from "./vm-inventory.ts";

export const bootDrive = "ide0";
export const noImage = "none";

interface Status {
  qmpstatus?: string;
  lock?: string;
  diskread?: number;
  diskwrite?: number;
  netout?: number;
}

/** Returns whether a file has the name that Orrery gives to boot images. Others belong to an administrator. */
export function isBootImage(fileId = ""): boolean {
  return /:iso\/talos-v.+-[0-9a-f]{64}-[\w-]+\.iso$/.test(fileId);
}

export class VmDrives {
  private readonly api: Pick<ProxmoxApi, "call" | "run">;

  constructor(api: VmDrives["api"]) {
    this.api = api;
  }

  /** Returns the ID of the file in the drive, or {@link noImage}; undefined if the VM has no such drive. */
  read(vm: VmAddress): Promise<string | undefined> {
    return fileIn(this.api, vm, bootDrive);
  }

  insert(vm: VmAddress, fileId: string): Promise<void> {
    return this.api.call("PUT", `${pathOf(vm)}/config`, { [bootDrive]: `${fileId},media=cdrom` });
  }

  eject(vm: VmAddress): Promise<void> {
    return this.insert(vm, noImage);
  }

  /**
   * Inserts an image and resets the VM, because the firmware only searches for a boot device once. Unlike a stop, a
   * reset does not involve high availability.
   */
  async boot(vm: VmAddress, fileId: string): Promise<void> {
    await this.insert(vm, fileId);
    await this.api.run("POST", `${pathOf(vm)}/status/reset`);
  }

  /**
   * Returns a number that grows whenever the guest uses a disk or sends a packet; undefined if the VM is off, paused or
   * locked. It is NaN if QEMU has not answered within two seconds.
   */
  async activity(vm: VmAddress): Promise<number | undefined> {
    const status = await this.api.call<Status>("GET", `${pathOf(vm)}/status/current`);
    const sum = Number(status.diskread) + Number(status.diskwrite) + Number(status.netout);
    return status.qmpstatus === "running" && !status.lock ? sum : undefined;
  }
}

/**
 * Returns the files in the drives of VMs. The file in the Pulumi state is only used for a VM that cannot be read. Also
 * returns the boot images in any drive of any other VM or template.
 * @param resources outputs of all resources in the states
 * @returns also whether all VMs were read. Otherwise, any other file can be in a drive too
 */
export async function filesInDrivesOf(
  resources: readonly object[],
  api?: Pick<ProxmoxApi, "call">,
): Promise<{ files: string[]; isComplete: boolean }> {
  const stored = resources as { vmId?: number; nodeName?: string; cdrom?: { fileId?: string; interface?: string } }[];
  const vms = stored.filter(({ cdrom }) => cdrom);
  const inventory = api && (await observe(() => readInventory(api)));
  const files = vms.map(async ({ vmId, nodeName: host, cdrom = {} }) => {
    const guest = inventory?.isKnown && inventory.value.guests.find((each) => isSameVm(each, { vmId, host }));
    const file = api && guest ? await observe(() => fileIn(api, guest, cdrom.interface ?? bootDrive)) : undefined;
    return (file?.isKnown ? file.value : undefined) ?? cdrom.fileId ?? [];
  });
  const seen = api && (await observe(() => readReferences(api, mediaIn, ({ isVm }) => isVm)));
  const references = seen?.isKnown ? seen.value : undefined;
  const others = (references?.found ?? []).map(({ names }) => names.filter((file) => isBootImage(file)));
  const isComplete = references !== undefined && blindSpot(references) === undefined;
  return { files: (await Promise.all([...files, ...others])).flat(), isComplete };
}

async function fileIn(api: Pick<ProxmoxApi, "call">, vm: VmAddress, drive: string): Promise<string | undefined> {
  const config = await api.call<VmConfig>("GET", `${pathOf(vm)}/config?current=1`);
  const [file, ...options] = String(config[drive]).split(",");
  return options.includes("media=cdrom") ? file : undefined;
}
