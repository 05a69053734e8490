/** Keeps the boot image in the drive of a node's VM only for as long as the node needs it. */

import type { Deployed } from "../../../model/facts.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import type { VmAddress } from "../../../proxmox/vms/vm-control.ts";
import { isBootImage, noImage, VmDrives } from "../../../proxmox/vms/vm-drive.ts";
import { waitUntil } from "../../../util/wait.ts";
import { Operation, type OperationOptions } from "../../clients/operation.ts";
import { ownVmsOf } from "../../observed/planned-vms.ts";
import type { PlannedNode } from "../../observed/vm-claims.ts";

interface BootImagesOptions extends Pick<OperationOptions, "cluster" | "log"> {
  api: Pick<ProxmoxApi, "call" | "run">;
  nodes: readonly PlannedNode[];
  /** The cluster in the state, with the stored identities that prove which VMs are its own. */
  deployed: Deployed | undefined;
  /** The boot image of the cluster's release, by host. */
  fileIds: Record<string, string>;
}

interface NodeVm extends VmAddress {
  node: string;
}

/** Stages that prove an installed Talos: it only reaches them with a configuration, and after `installing`. */
const installedStages = ["booting", "running"];

export class BootImages extends Operation<BootImagesOptions> {
  private readonly drives = new VmDrives(this.options.api);

  /** Returns the VMs that have installed Talos, but still have a boot image. Skips those that cannot be asked. */
  async findNeedless(): Promise<NodeVm[]> {
    const vms = await this.ownVms();
    const files = await Promise.all(vms.map((vm) => observe(() => this.drives.read(vm))));
    const loaded = vms.filter((_, index) => files[index]?.isKnown && isBootImage(files[index].value));
    if (loaded.length === 0) return [];
    const installed = await observe(async () => {
      const { talosctl } = await this.live.connect();
      const found = this.options.cluster.nodes.map(async (node) => {
        const vm = loaded.find((each) => each.node === node.name);
        const status = vm && (await observe(() => talosctl.machineStatus(node)));
        return vm && status?.isKnown && installedStages.includes(status.value.stage) ? [vm] : [];
      });
      return (await Promise.all(found)).flat();
    });
    return installed.isKnown ? installed.value : [];
  }

  /** Empties the CD drives. A failure, for example during a backup, only causes a warning, because the node works. */
  async eject(vms: readonly NodeVm[]): Promise<void> {
    const warn = (node: string, error: unknown) =>
      this.options.log(
        `cannot empty the CD drive of ${node}: ${messageOf(error)}; \`up\` leaves the VM as it is; run it again`,
        { reason: "postponed" },
      );
    await Promise.all(vms.map((vm) => this.drives.eject(vm).catch((error: unknown) => warn(vm.node, error))));
  }

  /**
   * Returns the VM of a node if it runs no operating system, because its firmware has found none. Talos writes logs and
   * sends packets even if it is cut off from the network, so a node that is merely unreachable never counts as idle.
   * @param seconds for which the guest must neither use a disk nor send a packet
   */
  async findIdle(node: string, seconds: number): Promise<NodeVm | undefined> {
    const vm = (await this.ownVms()).find((each) => each.node === node);
    const file = vm && (await observe(() => this.drives.read(vm)));
    // The drive must be empty, or have a boot image from an interrupted run. With any other image, an administrator has
    // started a system of their own, which is left alone.
    if (!vm || !file?.isKnown || !(file.value === noImage || isBootImage(file.value))) return undefined;
    const samples: (number | undefined)[] = [];
    const idle = await waitUntil(async () => {
      const seen = await observe(() => this.drives.activity(vm));
      // A failed request ends the wait, and the VM does not count as idle.
      const activity = seen.isKnown ? seen.value : undefined;
      if (!Number.isNaN(activity)) samples.push(activity);
      return samples.every((each) => each !== undefined && each === samples[0]) ? ["idle"] : [];
    }, seconds);
    // Require samples for at least half of the time, or the VM does not count as idle. A poll takes at most five
    // seconds.
    return idle.length > 0 && samples.length >= seconds / 10 ? vm : undefined;
  }

  /** Restarts a VM with the boot image. If its system disk has Talos after all, it boots that. */
  async boot(vm: NodeVm): Promise<void> {
    const fileId = this.options.fileIds[vm.host];
    if (!fileId)
      throw new Error(`its host ${vm.host} has no boot image, because the stack file of \`shared\` lacks it`);
    await this.drives.boot(vm, fileId);
  }

  /**
   * Returns the cluster's VMs, except for imported VMs, VMs that `maintain` has stopped or moved, and VMs on offline
   * hosts.
   */
  private async ownVms(): Promise<NodeVm[]> {
    const { api, nodes, deployed } = this.options;
    const own = await ownVmsOf(
      api,
      nodes.filter(({ vm }) => !vm?.isImported),
      deployed,
    );
    return own.map(({ node, guest: { vmId, host } }) => ({ node: node.name, vmId, host }));
  }
}
