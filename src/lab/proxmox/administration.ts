/** An administrator's actions on a VM in Proxmox VE. Each action throws where Proxmox VE refuses it. */
import type { Properties } from "../protocol/properties.ts";
import { diskDefaults } from "./disk-options.ts";
import type { ProxmoxState, SavedVm, VmState } from "./state.ts";
import type { VirtualMachines } from "./vm.ts";
import { hardwareSettings } from "./vm-config.ts";
import { leaveVolume, rescan, restoreInPlace, rollBack, saveVm } from "./vm-copies.ts";
import { attachDisk, detachDisk, diskAt, moveDisk, pinNumbers, removeDisk, volumeAt } from "./vm-disks.ts";
import { identityOf, setSmbios } from "./vm-identity.ts";
import { volumeIdOf } from "./volumes.ts";

export class Administration {
  readonly state: ProxmoxState;
  private readonly vms: VirtualMachines;

  constructor(vms: VirtualMachines) {
    this.vms = vms;
    this.state = vms.dataCenter.state;
  }

  vm(vmId: number): VmState {
    const vm = this.state.vms[vmId];
    if (!vm) throw new Error(`no VM ${vmId}`);
    this.vms.dataCenter.world.touch();
    return vm;
  }

  /** Replaces the content of a disk, as its guest does. */
  write(vmId: number, key: string, content: string): void {
    volumeAt(this.vm(vmId), key).content = content;
  }

  /** Disk Action > Move Storage, which keeps the source as an unused disk by default. Returns the new volume. */
  move(vmId: number, key: string, storage: string, options: { deleteSource?: boolean; format?: string } = {}): string {
    this.vms.dataCenter.storage(storage, "images");
    moveDisk(this.state, this.vm(vmId), key, { deleteSource: false, ...options, storage });
    return volumeIdOf(this.vm(vmId), key);
  }

  resize(vmId: number, key: string, sizeGiB: number): void {
    this.vms.enlarge(this.vm(vmId), key, sizeGiB);
  }

  /** Migrates a VM with its local disks, live if it runs. */
  migrate(vmId: number, host: string): Promise<void> {
    return this.vms.migrate(vmId, host);
  }

  /** Leaves a disk as an unused one. Returns its volume. */
  detach(vmId: number, key: string): string {
    const vm = this.vm(vmId);
    return volumeIdOf(vm, detachDisk(vm, key));
  }

  /** Adds a new disk, by default on the storage of the system disk. Returns its volume. */
  attach(vmId: number, key: string, sizeGiB: number, storage = volumeAt(this.vm(vmId), "scsi0").storage): string {
    attachDisk(this.state, this.vm(vmId), key, { storage, sizeGiB });
    return volumeIdOf(this.vm(vmId), key);
  }

  /** Attaches an unused disk, which only has the given options. @param unused its key: `unused0` */
  reattach(vmId: number, unused: string, key: string, options: Properties = {}): void {
    attachDisk(this.state, this.vm(vmId), key, unused, options);
  }

  /**
   * Hardware > Edit, which leaves out these options at their default values.
   * Source: github.com/proxmox/pve-manager, 9.2.11: www/manager6/qemu/HDEdit.js (`onGetValues`).
   */
  editDisk(vmId: number, key: string, options: Properties): void {
    const disk = Object.assign(diskAt(this.vm(vmId), key) ?? {}, options);
    for (const name of ["backup", "iothread", "replicate"]) if (disk[name] === diskDefaults[name]) delete disk[name];
  }

  /** Hardware > Remove, which deletes an unused disk. */
  remove(vmId: number, unused: string): void {
    removeDisk(this.vm(vmId), unused);
  }

  /** Gives an attached or unused disk to another VM, like `qm disk move --target-vmid`. */
  reassign(vmId: number, key: string, targetId: number): void {
    const [vm, target] = [this.vm(vmId), this.vm(targetId)];
    const { number: _, ...volume } = volumeAt(vm, key);
    const options = diskAt(vm, key);
    removeDisk(vm, options ? detachDisk(vm, key) : key);
    attachDisk(this.state, target, `scsi${target.config.disks.length}`, volume, options);
  }

  /** Deletes the line of a disk from the configuration file. Its volume keeps the VM's ID in its name, and is returned. */
  unreference(vmId: number, key: string): string {
    const vm = this.vm(vmId);
    pinNumbers(vm);
    const unused = diskAt(vm, key) ? detachDisk(vm, key) : key;
    const id = volumeIdOf(vm, unused);
    leaveVolume(this.state, vm, id, volumeAt(vm, unused));
    delete vm.volumes[unused];
    return id;
  }

  /** `qm disk rescan`, which lists the unreferenced volumes with the VM's ID as unused disks. */
  rescan(vmId: number): void {
    rescan(this.state, this.vm(vmId));
  }

  snapshot(vmId: number, name: string): void {
    const vm = this.vm(vmId);
    if (vm.snapshots?.includes(name)) throw new Error(`snapshot name '${name}' already used`);
    vm.savedStates = { ...vm.savedStates, [name]: saveVm(vm) };
    vm.snapshots = [...(vm.snapshots ?? []), name];
  }

  deleteSnapshot(vmId: number, name: string): void {
    const vm = this.vm(vmId);
    if (!vm.snapshots?.includes(name)) throw new Error(`snapshot '${name}' does not exist`);
    vm.snapshots = vm.snapshots.filter((each) => each !== name);
    delete vm.savedStates?.[name];
  }

  async rollback(vmId: number, name: string): Promise<void> {
    const snapshot = this.vm(vmId).savedStates?.[name];
    if (!snapshot) throw new Error(`snapshot '${name}' does not exist`);
    await this.whileStopped(vmId, (vm) => rollBack(vm, snapshot));
  }

  /** Returns a backup for {@link restoreInPlace}. It omits disks with `backup=0`. */
  backup(vmId: number): SavedVm {
    const saved = saveVm(this.vm(vmId));
    const disks: Properties[] = saved.config.disks ?? [];
    for (const disk of disks) if (disk.backup === false) delete saved.volumes[disk.interface];
    saved.config.disks = disks.filter((disk) => disk.backup !== false);
    return saved;
  }

  /** Restores a backup over its VM. */
  async restoreInPlace(vmId: number, backup = this.backup(vmId)): Promise<void> {
    if (this.vm(vmId).config.protection) throw new Error(`unable to restore VM ${vmId} - protection mode enabled`);
    await this.whileStopped(vmId, (vm) => restoreInPlace(this.state, vm, backup));
  }

  /** Options > SMBIOS settings, which keeps the fields that are not given. @param fields such as `serial` */
  setSmbios(vmId: number, fields: Record<string, string>): void {
    const vm = this.vm(vmId);
    setSmbios(vm, { ...vm.config.smbios, uuid: identityOf(vm).uuid, ...fields });
  }

  /** Changes options, in the format of `VmLegacy`: `{ description: "rack 4" }`. */
  setOptions(vmId: number, options: Properties): void {
    const vm = this.vm(vmId);
    if (vm.status === "running") vm.applied ??= hardwareSettings(vm.config);
    Object.assign(vm.config, options);
  }

  /** Hot-plugs a USB device of the host. @param host its vendor and product: `0951:1666` */
  addUsb(vmId: number, host: string): void {
    const { config, applied } = this.vm(vmId);
    config.usbs = [...(config.usbs ?? []), { host }];
    const key = `usb${config.usbs.length - 1}`;
    if (applied) applied[key] = hardwareSettings(config)[key] ?? "";
  }

  removeUsbs(vmId: number): void {
    const { config, applied = {} } = this.vm(vmId);
    for (const key of Object.keys(applied)) if (key.startsWith("usb")) delete applied[key];
    config.usbs = [];
  }

  /** The guest is not simulated: after the start, it has the state that it had before, whatever its disks contain. */
  private async whileStopped(vmId: number, change: (vm: VmState) => void): Promise<void> {
    const wasRunning = this.vm(vmId).status === "running";
    if (wasRunning) await this.vms.shutdown(vmId);
    change(this.vm(vmId));
    if (wasRunning) await this.vms.start(vmId);
  }
}
