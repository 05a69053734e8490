/** Does in the lab what an administrator does with guests in Proxmox VE between two commands. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { readStackFiles } from "../../../src/config/load.ts";
import { type Lab, openLab, siteOf } from "../../../src/lab/lab.ts";
import type { Properties } from "../../../src/lab/protocol/properties.ts";
import { Administration } from "../../../src/lab/proxmox/administration.ts";
import { haOf } from "../../../src/lab/proxmox/ha.ts";
import type { VmState } from "../../../src/lab/proxmox/state.ts";
import { copiedIdentity, identityOf } from "../../../src/lab/proxmox/vm-identity.ts";
import { commit, save } from "../../../src/lab/vyos/router.ts";
import { types } from "../../../src/model/resource-types.ts";

export async function asAdministrator<T>(site: { folder: string }, work: (admin: Administrator) => T): Promise<T> {
  const lab = await openLab({ folder: join(site.folder, ".orrery/lab"), site: siteOf(readStackFiles(site.folder)) });
  try {
    return await work(new Administrator(lab));
  } finally {
    lab.world.touch();
    await lab.close();
  }
}

export class Administrator extends Administration {
  readonly lab: Lab;

  constructor(lab: Lab) {
    super(lab.vms);
    this.lab = lab;
  }

  /** Creates a running VM with one disk. @param inputs of the provider, which replace the usual ones */
  async create(vmId: number, name: string, inputs: Properties = {}): Promise<VmState> {
    const [datastoreId] = Object.entries(this.state.storages).find(([, each]) => each.content.includes("images")) ?? [];
    const checked = this.provider.check({
      ...{ nodeName: Object.keys(this.state.hosts)[0], vmId, name },
      disks: [{ interface: "scsi0", datastoreId, size: 32 }],
      networkDevices: [{ bridge: this.state.bridges[0], macAddress: randomMac() }],
      ...inputs,
    });
    await this.provider.create(checked.inputs, { urn: "", timeoutSeconds: 0 });
    return this.vm(vmId);
  }

  async delete(vmId: number): Promise<void> {
    const context = { urn: "", timeoutSeconds: 0 };
    await this.provider.delete(String(vmId), { nodeName: this.vm(vmId).host, stopOnDestroy: true }, {}, context);
  }

  /**
   * Restores a backup that was taken just now, with its firewall, and deletes the original.
   * @param unique gives it a new UUID and new MAC addresses
   */
  restore(vmId: number, newId: number, { unique = false } = {}): VmState {
    const original = this.vm(vmId);
    const { vms, firewall, ha } = this.state;
    const machines = this.lab.world.state.parts.talos?.machines ?? {};
    const [rules, machine] = [firewall[`vm/${vmId}`], machines[`vm/${vmId}`]];
    delete vms[vmId];
    delete firewall[`vm/${vmId}`];
    delete machines[`vm/${vmId}`];
    if (newId !== vmId) delete ha?.resources[`vm:${vmId}`];
    const restored = { ...(unique ? withNewIdentity(original) : original), vmId: newId };
    vms[newId] = restored;
    if (newId !== vmId) delete restored.config.poolId;
    // The lab stores options with their VM ID, which the real file does not contain.
    if (rules?.options) rules.options.vmId = newId;
    if (rules) firewall[`vm/${newId}`] = rules;
    if (machine) {
      machines[`vm/${newId}`] = machine;
      Object.assign(machine.hardware, { key: `vm/${newId}`, uuid: restored.identity?.uuid });
    }
    return restored;
  }

  /** Creates a full clone. Its guest is not simulated. */
  clone(vmId: number, newId: number, status: VmState["status"]): VmState {
    const copy = withNewIdentity(this.vm(vmId));
    const config = { ...copy.config, name: `Copy-of-VM-${copy.config.name}` };
    this.state.vms[newId] = { ...copy, vmId: newId, status, config };
    return this.vm(newId);
  }

  /** Changes the UUID and the first MAC address, as `qm set` and a restart do. */
  setIdentity(vmId: number, { uuid, macAddress }: { uuid: string; macAddress?: string }): void {
    const vm = this.vm(vmId);
    vm.identity = { ...identityOf(vm), uuid };
    if (vm.config.smbios) vm.config.smbios.uuid = uuid;
    delete vm.appliedSmbios;
    if (macAddress) vm.config.networkDevices[0].macAddress = macAddress;
    const machine = this.lab.world.state.parts.talos?.machines[`vm/${vmId}`];
    if (machine) machine.hardware.uuid = uuid;
  }

  /** Lets etcd find a control plane node whose VM was restored under another ID. */
  moveEtcdMember(vmId: number, newId: number): void {
    for (const { members } of Object.values(this.lab.world.state.parts.talos?.etcd ?? {})) {
      for (const member of members) if (member.machine === `vm/${vmId}`) member.machine = `vm/${newId}`;
    }
  }

  /** Adds a rule at the top of a VM's firewall, as the web interface does. */
  addRule(vmId: number, rule: Properties): void {
    const scope = `vm/${vmId}`;
    this.state.firewall[scope] ??= { rules: [], ipsets: {} };
    this.state.firewall[scope].rules.unshift(rule);
  }

  /** Puts a VM under high availability, in its current power state. */
  manage(vmId: number): void {
    const [resourceId, state] = [`vm:${vmId}`, this.vm(vmId).status === "running" ? "started" : "stopped"];
    haOf(this.state).resources[resourceId] = { resourceId, state, comment: "by hand" };
  }

  /** Commits and saves changes on a router. @param commands `set ...` or `delete ...`, without quotes */
  async configureRouter(host: string, commands: string[]): Promise<void> {
    const { world } = this.lab;
    const router = world.state.parts.routers?.[host] ?? assert.fail(`no router ${host}`);
    const changes = commands.map((line) => line.split(" "));
    assert.doesNotMatch(await commit(world, host, router, changes), /failed/);
    save(world, host, router);
  }

  private get provider() {
    return this.lab.providers[0]?.resources[types.vm] ?? assert.fail("no provider");
  }
}

function withNewIdentity(source: VmState): VmState {
  const copy = structuredClone(source);
  for (const device of copy.config.networkDevices ?? []) device.macAddress = randomMac();
  return { ...copy, identity: copiedIdentity(source) };
}

function randomMac(): string {
  return `BC:24:11:AA:${crypto.randomUUID().slice(0, 4).toUpperCase().replace(/^../, "$&:")}`;
}
