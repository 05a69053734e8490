/**
 * Deletes objects that an interrupted `up` has created without recording them in the state. The provider would take
 * over an unfinished VM, and refuses to create the other objects again: "Existing rules detected", "already defined".
 * The hooks in this file also create an empty VM in place of a missing one so that the provider can delete it, give a
 * node that is being reinstalled an empty system disk, and disable firewalls without rules.
 */

import * as pulumi from "@pulumi/pulumi";
import { stackFileCommand } from "../config/command-name.ts";
import { aboutThisStack, hintedStack } from "../config/hint-context.ts";
import type { Deployed } from "../model/facts.ts";
import { apiPathOf, isOwnReply } from "../model/lost-objects.ts";
import { bestEffort, observe } from "../model/observation.ts";
import { types } from "../model/resource-types.ts";
import { withoutCluster } from "../model/urn.ts";
import type { ProxmoxApi } from "./api.ts";
import { proxmoxFailedWith } from "./errors.ts";
import { enableVmFirewall } from "./firewall/vm-filter.ts";
import { requireKeptVolumes } from "./pod-volumes.ts";
import { isEmptied } from "./vms/vm-changes.ts";
import { placeholderDescription } from "./vms/vm-ownership.ts";

/** A VM without a configuration of Talos, and therefore without data. */
export interface UnfinishedVm {
  name: string;
  vmId: number;
  host: string;
}

interface VmLegacyState {
  nodeName: string;
  vmId: number;
  disks?: { interface: string; datastoreId: string; size: number }[];
}

type Bag = Record<string, unknown>;

/** Types of the resources whose leftover objects are deleted. */
const cleared: string[] = [types.vm, types.firewallRules, types.subnet, types.vnet, types.sdnZone, types.sdnController];

/**
 * Registers hooks that delete a leftover object before its resource is created, and that prepare a VM for an update or
 * a deletion.
 */
export class Leftovers {
  /** The VMs to delete and create again. Must be set before the first VM is registered. */
  vms: readonly UnfinishedVm[] = [];
  /** Nodes in the state before this run, and before its refresh. */
  nodes: Deployed["nodes"] = new Map();
  private readonly urns: ReadonlySet<string>;
  private readonly api: ProxmoxApi;

  /**
   * @param urns of all resources in the state; without any, nothing is left from an interrupted run
   * @param beforeDeletion runs last before the provider deletes a VM, and throws to refuse the deletion
   */
  constructor(urns: readonly string[], api: ProxmoxApi, beforeDeletion: pulumi.ResourceHookFunction) {
    this.urns = new Set(urns.map(withoutCluster));
    this.api = api;
    const clear = new pulumi.ResourceHook(
      "leftovers",
      aboutThisStack((args) => this.clear(args)),
    );
    const renew = new pulumi.ResourceHook(
      "system-disk",
      aboutThisStack(async (args) => {
        await this.disableFirewall(args);
        await this.renewDisk(args);
      }),
    );
    const replace = new pulumi.ResourceHook(
      "missing-vm",
      aboutThisStack(async (args) => {
        const { urn, name, oldOutputs = {} } = args;
        this.requireSameGroup(name, oldOutputs);
        await this.replaceMissing(name, oldOutputs);
        await requireKeptVolumes(api, urn, oldOutputs);
        await beforeDeletion(args);
      }),
    );
    const filter = new pulumi.ResourceHook("vm-firewall", (args) => this.enableFirewall(args));
    const hooksOf: Record<string, Partial<Record<"beforeUpdate" | "beforeDelete", pulumi.ResourceHook>>> = {
      [types.vm]: { beforeUpdate: renew, beforeDelete: replace },
      [types.firewallRules]: { beforeUpdate: filter },
    };
    pulumi.runtime.registerStackTransformation(({ type, props, opts }) => {
      if (!cleared.includes(type)) return undefined;
      const { hooks = {} }: pulumi.CustomResourceOptions = opts;
      const added = Object.entries({ beforeCreate: clear, ...hooksOf[type] }).map(([when, hook]) => [
        when,
        [...(hooks[when as "beforeCreate"] ?? []), hook],
      ]);
      return { props, opts: { ...opts, hooks: { ...hooks, ...Object.fromEntries(added) } } };
    });
  }

  /** Starts a VM, so that its configuration can be read. */
  start({ vmId, host }: UnfinishedVm): Promise<void> {
    return this.api.run("POST", `/nodes/${host}/qemu/${vmId}/status/start`);
  }

  /** @throws Error if the refresh of this run has read a VM with the same ID at a former endpoint */
  private requireSameGroup(node: string, { nodeName, vmId, name }: Bag): void {
    const host = this.nodes.get(node)?.host;
    if (host === undefined || name === node || this.api.of(host) === this.api.of(String(nodeName))) return;
    throw new Error(
      `VM ${vmId} "${name}" on ${nodeName} was not deleted, because a refresh has mistaken it for that of ${node} on ${host}; continue with ${stackFileCommand(`up ${hintedStack()}`)} or ${stackFileCommand(`destroy ${hintedStack()}`)}, which correct the state, and delete the VM on ${host} yourself`,
    );
  }

  private async clear({ urn, name, type, newInputs = {} }: pulumi.ResourceHookArgs): Promise<void> {
    // A resource that is already in the state is being replaced. Its new object has another ID, so nothing is in the
    // way.
    if (this.urns.size === 0 || this.urns.has(withoutCluster(urn))) return;
    if (type === types.vm) return this.deleteVm(name);
    // The rules of the data center also belong to other tools, so they are never deleted.
    if (type === types.firewallRules && newInputs.vmId === undefined) return;
    const resource = { type, inputs: newInputs };
    const path = apiPathOf(resource) ?? "";
    // Leave another tool's object alone. The provider then fails to create ours, and reports the conflict.
    const isOwn = (reply: unknown) => isOwnReply(resource, reply);
    if (type === types.subnet) return this.deleteSubnets(path, (each) => each.cidr === newInputs.cidr && isOwn(each));
    const found = await this.find<unknown>(path);
    if (!found || !isOwn(found)) return;
    if (type === types.firewallRules) return this.deleteRules(path, found as { pos: number }[]);
    if (type === types.vnet) await this.deleteSubnets(`${path}/subnets`, () => true);
    await this.api.call("DELETE", path);
  }

  /**
   * Disables a VM's firewall before an update sets `firewall` on its NICs again. When the firewall was turned off, the
   * provider deleted its rules but left its DROP policy, which would now drop all packets until the rules are back.
   */
  private async disableFirewall({ oldOutputs = {}, newInputs = {} }: pulumi.ResourceHookArgs): Promise<void> {
    const isUsed = ({ networkDevices }: Bag) =>
      (networkDevices as { firewall?: boolean }[] | undefined)?.some(({ firewall }) => firewall) === true;
    if (isUsed(oldOutputs) || !isUsed(newInputs)) return;
    const { nodeName, vmId } = oldOutputs;
    await this.api.call("PUT", `/nodes/${nodeName}/qemu/${vmId}/firewall/options`, { enable: "0" });
  }

  /** Enables the firewall of a VM before its rules change. */
  private async enableFirewall({ newInputs: { nodeName, vmId } = {} }: pulumi.ResourceHookArgs): Promise<void> {
    if (vmId !== undefined) await enableVmFirewall(this.api, nodeName, vmId);
  }

  /**
   * Replaces the system disk of a VM that was stopped for a reinstallation (`isEmptied`). Its options and all other
   * disks are kept.
   */
  private async renewDisk({ oldOutputs = {}, newInputs = {} }: pulumi.ResourceHookArgs): Promise<void> {
    const { nodeName, vmId, disks } = oldOutputs as unknown as VmLegacyState;
    // Find the system disk by its interface, because a data disk can come first, in the state and in the inputs.
    const disk = disks?.find((each) => each.interface === "scsi0");
    if (!disk || !isEmptied(oldOutputs) || newInputs.started === false) return;
    const path = `/nodes/${nodeName}/qemu/${vmId}/config`;
    const before = await this.api.call<Record<string, string>>("GET", path);
    const [, ...options] = (before[disk.interface] ?? "")
      .split(",")
      .filter((option) => !/^(size|format)=/.test(option));
    const empty = [`${disk.datastoreId}:${disk.size}`, "format=raw", ...options].join(",");
    await this.api.run("POST", path, { [disk.interface]: empty });
    // Proxmox VE keeps the old volume as an unused disk, so delete that.
    const after = await this.api.call<object>("GET", path);
    const unused = Object.keys(after).find((name) => name.startsWith("unused") && !(name in before));
    if (unused) await this.api.run("POST", path, { delete: unused });
  }

  /**
   * Creates an empty VM in the place of a missing one. The provider fails to delete a VM that no longer exists, for
   * example because the run that has deleted it was interrupted. If this deletion fails too, the next run recognizes
   * the empty VM by its description.
   * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmDelete`).
   */
  private async replaceMissing(resource: string, { nodeName, vmId, name, poolId }: Bag): Promise<void> {
    const path = `/nodes/${nodeName}/qemu`;
    const problem = await this.api.call("GET", `${path}/${vmId}/status/current`).then(() => "", String);
    if (!proxmoxFailedWith(problem, "missing-object")) return;
    const vm = { vmid: String(vmId), name: String(name), description: placeholderDescription(resource) };
    // The VM can also be on another host, which the provider then reports.
    await bestEffort(this.api.run("POST", path, poolId ? { ...vm, pool: String(poolId) } : vm));
  }

  private async deleteVm(name: string): Promise<void> {
    const vm = this.vms.find((each) => each.name === name);
    if (!vm) return;
    const path = `/nodes/${vm.host}/qemu/${vm.vmId}`;
    await this.api.run("POST", `${path}/status/stop`);
    await this.api.run("DELETE", `${path}?purge=1`);
  }

  private async deleteRules(path: string, rules: { pos: number }[]): Promise<void> {
    // Delete from the end, because the positions of later rules change with every deletion.
    for (const { pos } of rules.toReversed()) await this.api.call("DELETE", `${path}/${pos}`);
  }

  private async deleteSubnets(path: string, isOwn: (subnet: Bag) => boolean): Promise<void> {
    for (const { subnet } of (await this.find<Bag[]>(path))?.filter(isOwn) ?? []) {
      await this.api.call("DELETE", `${path}/${subnet}`);
    }
  }

  /** Returns undefined if the object is missing or unreadable. The provider then refuses to create it twice. */
  private async find<T>(path: string): Promise<T | undefined> {
    const seen = await observe(() => this.api.call<T>("GET", path));
    return seen.isKnown ? seen.value : undefined;
  }
}
