/** Does in the lab what an administrator does with guests in Proxmox VE between two commands. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { readStackFiles } from "../../../config/load.ts";
import { type Lab, openLab, siteOf } from "../../../lab/lab.ts";
import type { Properties } from "../../../lab/protocol/properties.ts";
import type { ProxmoxState, VmState } from "../../../lab/proxmox/state.ts";
import { copiedIdentity } from "../../../lab/proxmox/vm-identity.ts";
import { volumeIdOf, withUnused } from "../../../lab/proxmox/volumes.ts";
import { types } from "../../../model/resource-types.ts";

export async function asAdministrator<T>(site: { folder: string }, work: (admin: Administrator) => T): Promise<T> {
  const lab = await openLab({ folder: join(site.folder, ".orrery/lab"), site: siteOf(readStackFiles(site.folder)) });
  try {
    return await work(new Administrator(lab));
  } finally {
    lab.world.touch();
    await lab.close();
  }
}

export class Administrator {
  readonly state: ProxmoxState;
  private readonly lab: Lab;

  constructor(lab: Lab) {
    this.lab = lab;
    this.state = lab.world.state.parts.proxmox ?? assert.fail("no Proxmox VE");
  }

  vm(vmId: number): VmState {
    return this.state.vms[vmId] ?? assert.fail(`no VM ${vmId}`);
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
    if (rules) firewall[`vm/${newId}`] = rules;
    if (machine) {
      machines[`vm/${newId}`] = machine;
      Object.assign(machine.hardware, { key: `vm/${newId}`, uuid: restored.identity?.uuid });
    }
    return restored;
  }

  /** Makes a full clone. Its guest is not simulated. */
  clone(vmId: number, newId: number, status: VmState["status"]): VmState {
    const copy = withNewIdentity(this.vm(vmId));
    const config = { ...copy.config, name: `Copy-of-VM-${copy.config.name}` };
    this.state.vms[newId] = { ...copy, vmId: newId, status, config };
    return this.vm(newId);
  }

  /** Leaves a disk as an unused one. Returns its volume. */
  detach(vmId: number, name: string): string {
    const vm = this.vm(vmId);
    const volume = volumeIdOf(vm, name);
    const { [name]: _, ...others } = vm.volumes;
    vm.volumes = withUnused(vm, others);
    vm.config.disks = vm.config.disks.filter((disk: Properties) => disk.interface !== name);
    return volume;
  }

  /** Adds a new disk, which gets the lowest free number. Returns its volume. */
  attach(vmId: number, name: string, sizeGiB: number): string {
    const vm = this.vm(vmId);
    const storage = vm.volumes.scsi0?.storage ?? assert.fail("no system disk");
    for (const [index, volume] of Object.values(vm.volumes).entries()) volume.number ??= index;
    vm.volumes = withUnused(vm, { ...vm.volumes, [name]: { storage, sizeGiB } });
    vm.config.disks.push({ interface: name, datastoreId: storage, size: sizeGiB, fileFormat: "raw" });
    return volumeIdOf(vm, name);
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
