import type { Properties } from "../protocol/properties.ts";
import type { MachinePower } from "../talos/interface.ts";
import { migrationProblem, pluggedSizeGiB, unplug } from "./csi-volumes.ts";
import type { DataCenter } from "./datacenter.ts";
import { parseOptions } from "./disk-options.ts";
import { assertUnlocked, ProxmoxError, TaskError } from "./errors.ts";
import { blockingResources, haStateOf, purgeResource, requestState } from "./ha.ts";
import { forbiddenIdReason } from "./inventory.ts";
import type { VmState } from "./state.ts";
import { hasImage, reserve } from "./storage.ts";
import { detectedHardware, hardwareSettings, localDevices, volumesOf } from "./vm-config.ts";
import {
  assertCanDeleteSource,
  attachDisk,
  detachDisk,
  diskAt,
  freeNumber,
  isUnused,
  keepAsUnused,
  numberVolumes,
  pinNumbers,
  removeDisk,
  renameAfterMigration,
  snapshotsWith,
  volumeAt,
} from "./vm-disks.ts";
import { newIdentity } from "./vm-identity.ts";
import { interruptsNetwork, isIsolated, mtuProblem } from "./vm-network.ts";
import { addressConflicts, assertCanStart } from "./vm-start.ts";
import { driveName, freeVolumes, kindOf, lockStorage, lockTimeout, newDrive, volumeIdOf } from "./volumes.ts";

/** Duration of tasks in seconds. */
const seconds = {
  qmcreate: 3,
  qmstart: 4,
  qmstop: 2,
  qmreset: 1,
  qmshutdown: 30,
  qmdestroy: 2,
  qmconfig: 1,
  resize: 1,
  qmigrate: 40,
};

const path = "/nodes/{node}/qemu";

export type VirtualMachines = ReturnType<typeof openVirtualMachines>;

export function openVirtualMachines(dataCenter: DataCenter, power: MachinePower) {
  const { state, world } = dataCenter;
  power.onHalt = halt;
  return {
    dataCenter,
    nextId,
    locate,
    config,
    status,
    counters,
    create,
    start,
    stop,
    shutdown,
    reset,
    changeMedium,
    configure,
    setDisk,
    renewDrive,
    resize,
    enlarge,
    migrate,
    destroy,
  };

  function nextId(): Promise<number> {
    return dataCenter.call("GET /cluster/nextid", "", () => {
      for (let vmId = 100; ; vmId += 1) if (!state.vms[vmId]) return vmId;
    });
  }

  function locate(vmId: number): Promise<VmState | undefined> {
    return dataCenter.call("GET /cluster/resources", `vm/${vmId}`, () => dataCenter.visible.vms[vmId]);
  }

  /** Returns the configuration file, including pending changes. */
  function config(vmId: number): Promise<Properties> {
    return dataCenter.call(`GET ${path}/{vmid}/config`, `vm/${vmId}`, () => get(vmId).config);
  }

  function status(vmId: number): Promise<VmState["status"]> {
    return dataCenter.call(`GET ${path}/{vmid}/status/current`, `vm/${vmId}`, () => get(vmId).status);
  }

  /** Returns what a running guest has read, written and sent. A system is always busy. */
  function counters(vmId: number) {
    const vm = get(vmId);
    if (vm.status === "stopped") return { qmpstatus: "stopped" };
    if (!power.isIdle?.(`vm/${vmId}`)) vm.sent = (vm.sent ?? 0) + 1500;
    const disks = Object.keys(vm.volumes).length > 0 ? { diskread: 0, diskwrite: 0 } : {};
    return { qmpstatus: "running", lock: vm.lock, ...disks, netout: vm.sent ?? 0 };
  }

  async function create(vmId: number, host: string, config: Properties): Promise<void> {
    await dataCenter.call(`POST ${path}`, `vm/${vmId}`, async () => {
      dataCenter.host(host);
      assertFree(vmId);
      assertConfig(dataCenter, host, config);
      const volumes = volumesOf(config);
      const storages = new Set(Object.values(volumes).map(({ storage }) => storage));
      for (const storage of storages) dataCenter.storage(storage, "images");
      for (const { storage } of Object.values(volumes)) {
        if (await lockStorage(dataCenter, host, storage)) continue;
        throw new TaskError(`UPID:${host}:qmcreate:${vmId}`, `unable to create VM ${vmId} - ${lockTimeout(storage)}`);
      }
      const task = { host, type: "qmcreate", subject: String(vmId), seconds: seconds.qmcreate, locks: [`vm/${vmId}`] };
      await dataCenter.runTask(task, () => {
        assertFree(vmId);
        for (const volume of Object.values(volumes)) reserve(dataCenter, host, volume.storage, volume.sizeGiB);
        const drive = config.initialization && {
          initialization: newDrive(state, { vmId, host }, config.initialization),
        };
        const identity = { ...newIdentity(world.clock.nowMs), ...(config.smbios && { uuid: config.smbios.uuid }) };
        const vm: VmState = { vmId, host, status: "stopped", config: { ...config, ...drive }, volumes, identity };
        numberVolumes(state, vm);
        state.vms[vmId] = vm;
        world.record("vm.create", `vm/${vmId}`, { host });
      });
    });
  }

  async function start(vmId: number): Promise<void> {
    await act(`POST ${path}/{vmid}/status/start`, vmId, "qmstart", (vm) => {
      requestState(state, vmId, "started");
      if (vm.status === "running") throw new Error(`VM ${vmId} already running`);
      const pciDevices = assertCanStart(dataCenter, vm);
      if (pciDevices.length > 0 || vm.pciDevices) vm.pciDevices = pciDevices;
      for (const conflict of addressConflicts(dataCenter, vm)) world.record("vm.conflict", `vm/${vmId}`, conflict);
      vm.status = "running";
      delete vm.applied;
      vm.running = { memory: vm.config.memory };
      world.record("vm.start", `vm/${vmId}`, { host: vm.host });
      power.powerOn(detectedHardware(dataCenter, vm));
    });
  }

  async function stop(vmId: number): Promise<void> {
    await act(`POST ${path}/{vmid}/status/stop`, vmId, "qmstop", (vm) => switchOff(vm, "vm.stop"));
  }

  /**
   * Returns whether the guest needed longer than the timeout.
   * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/QemuServer.pm (`_do_vm_stop`).
   */
  async function shutdown(
    vmId: number,
    timeoutSeconds = Number.POSITIVE_INFINITY,
    forceStop = false,
  ): Promise<boolean> {
    let isLate = false;
    await act(`POST ${path}/{vmid}/status/shutdown`, vmId, "qmshutdown", (vm) => {
      requestState(state, vmId, "stopped");
      if (vm.status === "stopped") return;
      const hasAgent = vm.config.agent?.enabled === true;
      isLate = vm.isHung || (power.beginShutdown?.(`vm/${vmId}`, hasAgent) ?? 0) > timeoutSeconds;
      if (isLate && !forceStop) throw new Error("VM quit/powerdown failed - got timeout");
      const log = isLate ? ["VM still running - terminating now with SIGTERM"] : [];
      vm.lastShutdown = { number: (vm.lastShutdown?.number ?? 0) + 1, log };
      switchOff(vm, isLate ? "vm.stop" : "vm.shutdown");
    });
    return isLate;
  }

  /** Ends a VM whose guest has switched itself off. High availability starts it again. */
  function halt(key: string): void {
    const vm = state.vms[key.replace(/^vm\//, "")];
    if (!vm) return;
    switchOff(vm, "vm.halt");
    if (haStateOf(state, vm) !== "started") return;
    Object.assign(vm, { status: "running", running: { memory: vm.config.memory } });
    world.record("vm.start", key, { host: vm.host });
    power.powerOn(detectedHardware(dataCenter, vm));
  }

  /** Starts the firmware again. Pending changes stay pending. */
  async function reset(vmId: number): Promise<void> {
    const check = ({ status }: VmState) => {
      if (status !== "running") throw new ProxmoxError(500, `VM ${vmId} not running`);
    };
    const restart = (vm: VmState) => {
      world.record("vm.reset", `vm/${vmId}`, { host: vm.host });
      power.powerOff(`vm/${vmId}`);
      power.powerOn(detectedHardware(dataCenter, { ...vm, config: { ...vm.config, ...vm.running } }));
    };
    await act(`POST ${path}/{vmid}/status/reset`, vmId, "qmreset", restart, check);
  }

  /** Changes the file in the CD drive, also while the VM runs. */
  function changeMedium(vm: VmState, fileId: string): void {
    const cdrom = { ...vm.config.cdrom, fileId };
    assertConfig(dataCenter, vm.host, { cdrom });
    vm.config.cdrom = cdrom;
    world.record("vm.medium", `vm/${vm.vmId}`, { fileId });
  }

  /**
   * Changes the configuration, and adds or removes disks. Use {@link resize} to enlarge them.
   * @param unplugged interfaces to detach as well: a running guest loses their volumes immediately, and the volumes are
   * kept
   */
  async function configure(vmId: number, config: Properties, unplugged: readonly string[] = []): Promise<void> {
    const check = (vm: VmState) => {
      assertUnlocked(vm);
      const removed = Object.keys(vm.volumes).find((name) => !isUnused(name) && !volumesOf(config)[name]);
      if (removed && vm.config.protection === true)
        throw new ProxmoxError(500, `can't remove drive '${removed}' - protection mode enabled`);
      assertConfig(dataCenter, vm.host, config);
    };
    await act(`POST ${path}/{vmid}/config`, vmId, "qmconfig", (vm) => change(vm, config, unplugged), check);
  }

  function change(vm: VmState, config: Properties, unplugged: readonly string[]): void {
    const key = `vm/${vm.vmId}`;
    for (const name of unplugged) unplug(dataCenter, vm, name, "vm.unplug");
    pinNumbers(vm);
    const volumes = volumesOf(config);
    const moved: [string, string][] = [];
    for (const [name, volume] of Object.entries(volumes)) {
      if (vm.volumes[name] && vm.volumes[name].storage !== volume.storage) {
        assertCanDeleteSource(vm, name);
        moved.push([name, volume.storage]);
      }
      const present = vm.plugged?.[name];
      if (vm.volumes[name]) volumes[name] = vm.volumes[name];
      else if (present !== undefined) {
        // Keeps the volume on the interface, with the name and options of the new disk.
        volumes[name] = { ...volume, sizeGiB: pluggedSizeGiB(dataCenter, vm, present), takenOver: present };
        delete vm.plugged?.[name];
        world.record("vm.takeOver", key, { disk: name, volume: present });
      } else {
        dataCenter.storage(volume.storage, "images");
        reserve(dataCenter, vm.host, volume.storage, volume.sizeGiB);
      }
    }
    const isCut = vm.status === "running" && interruptsNetwork(vm.config, config);
    if (vm.status === "running") vm.applied ??= hardwareSettings(vm.config);
    const left = Object.entries(vm.volumes).filter(([name]) => !volumes[name]);
    for (const [name, volume] of left) if (isUnused(name)) volumes[name] = volume;
    for (const [name, volume] of left.filter(([name]) => /^(scsi|sata|virtio)/.test(name))) {
      keepAsUnused({ volumes }, volume, diskAt(vm, name)?.fileFormat);
    }
    Object.assign(vm, { volumes, config });
    numberVolumes(state, vm);
    for (const [name, storage] of moved) {
      const number = name === driveName(config) ? {} : { number: freeNumber(state, vm, storage) };
      volumes[name] = { ...volumeAt(vm, name), storage, ...number };
    }
    world.record("vm.config", key);
    if (vm.status === "running") power.changeDisks?.(detectedHardware(dataCenter, vm));
    if (vm.status === "running" && isIsolated(dataCenter, vm)) world.record("vm.cut-off", key);
    if (!isCut) return;
    power.disconnect(key);
    const problem = mtuProblem(dataCenter, config);
    if (problem) throw new Error(`hotplug problem - ${problem}`);
  }

  /**
   * Changes one disk like `qm set`. `scsi0=<storage>:<size>` creates a volume, and `scsi0=<volume>` uses an existing one;
   * another disk on that interface becomes an unused one. `delete=<key>` detaches a disk, or deletes an unused one.
   */
  async function setDisk(vmId: number, parameters: URLSearchParams): Promise<void> {
    await act(`POST ${path}/{vmid}/config`, vmId, "qmconfig", (vm) => {
      const [[name = "", value = ""] = []] = [...parameters].filter(([key]) => key !== "digest");
      if (name === "delete") return removeDisk(vm, value);
      const [file = "", ...rest] = value.split(",");
      const { format, ...given } = Object.fromEntries(rest.map((option) => option.split("=")));
      const options = parseOptions(given);
      const existing = Object.keys(vm.volumes).find((key) => volumeIdOf(vm, key) === file);
      if (existing === name) return attachDisk(state, vm, name, detachDisk(vm, name), options);
      if (existing && isUnused(existing)) return attachDisk(state, vm, name, existing, options);
      const [, storage = "", size] = /^([^:]+):(\d+)$/.exec(file) ?? [];
      if (!size) throw new Error(`volume '${file}' does not exist`);
      reserve(dataCenter, vm.host, storage, Number(size));
      attachDisk(state, vm, name, { storage, sizeGiB: Number(size), format }, options);
      world.record("vm.renewDisk", `vm/${vmId}`, { disk: name });
      // The guest has lost its installation.
      if (name === "scsi0") power.destroyed(`vm/${vmId}`);
    });
  }

  /** Deletes the cloud-init drive, and creates another one. Returns it. */
  function renewDrive(vm: VmState, wanted: Properties): Properties {
    pinNumbers(vm);
    delete vm.volumes[driveName(vm.config) ?? ""];
    vm.config.initialization = { ipConfigs: vm.config.initialization?.ipConfigs };
    return newDrive(state, vm, wanted);
  }

  async function resize(vmId: number, disk: string, sizeGiB: number): Promise<void> {
    await act(`PUT ${path}/{vmid}/resize`, vmId, "resize", (vm) => enlarge(vm, disk, sizeGiB));
  }

  function enlarge(vm: VmState, disk: string, sizeGiB: number): void {
    const volume = volumeAt(vm, disk);
    if (sizeGiB < volume.sizeGiB) throw new Error("shrinking disks is not supported");
    reserve(dataCenter, vm.host, volume.storage, sizeGiB - volume.sizeGiB);
    volume.sizeGiB = sizeGiB;
    Object.assign(diskAt(vm, disk) ?? {}, { size: sizeGiB });
    world.record("vm.resize", `vm/${vm.vmId}`, { disk, sizeGiB });
    if (vm.status === "running") power.changeDisks?.(detectedHardware(dataCenter, vm));
  }

  /** Migrates a VM to another host, online if it runs. */
  async function migrate(vmId: number, target: string): Promise<void> {
    const check = () => dataCenter.host(target);
    const move = (vm: VmState) => {
      if (vm.status === "running" && vm.config.hostpcis?.length > 0) {
        throw new Error("can't migrate running VM which uses passed-through devices: hostpci0");
      }
      if (vm.status === "running" && vm.replicas?.length && !vm.replicas.includes(target))
        throw new Error(`Cannot live-migrate replicated VM to node '${target}' - not a replication target`);
      const devices = localDevices(vm.config);
      if (devices.length > 0) throw new Error(`can't migrate VM which uses local devices: ${devices.join(", ")}`);
      const [blocking] = blockingResources(state, vmId, target);
      if (blocking) throw new Error(`resource '${blocking}' on target node '${target}' in negative affinity`);
      const problem = migrationProblem(dataCenter, vm);
      if (problem !== undefined) throw new Error(problem);
      for (const [name, { storage, sizeGiB }] of Object.entries(vm.volumes)) {
        if (state.storages[storage]?.shared) continue;
        if (name !== driveName(vm.config) && snapshotsWith(vm, name).length > 0 && !vm.replicas?.includes(target)) {
          if (vm.status === "running") {
            throw new Error("online storage migration not possible if non-replicated snapshot exists");
          }
          const canCopy = kindOf(storage) === "zfspool" || volumeIdOf(vm, name).endsWith(".qcow2");
          if (!canCopy) throw new Error("non-migratable snapshot exists");
        }
        reserve(dataCenter, target, storage, sizeGiB);
      }
      if (vm.status === "running") assertCanStart(dataCenter, { ...vm, host: target });
      world.record("vm.migrate", `vm/${vmId}`, { from: vm.host, to: target });
      vm.host = target;
      renameAfterMigration(state, vm);
    };
    await act(`POST ${path}/{vmid}/migrate`, vmId, "qmigrate", move, check);
  }

  /** @param withUnreferenced also deletes the volumes with its ID that it does not refer to */
  async function destroy(vmId: number, withUnreferenced = false): Promise<void> {
    const check = async (vm: VmState) => {
      const { config, status } = vm;
      if (vm.lock !== "suspended") assertUnlocked(vm);
      if (config.protection === true) throw new ProxmoxError(500, `can't remove VM ${vmId} - protection mode enabled`);
      if (status === "running") throw new ProxmoxError(500, `VM ${vmId} is running - destroy failed`);
      await freeVolumes(dataCenter, vm, withUnreferenced);
    };
    const remove = () => {
      // Attached volumes of other VMs are always kept.
      delete state.vms[vmId];
      if (state.nextId) state.usedIds = [...(state.usedIds ?? []), vmId];
      purgeResource(state, `vm:${vmId}`);
      delete state.firewall[`vm/${vmId}`];
      world.record("vm.delete", `vm/${vmId}`);
      power.destroyed(`vm/${vmId}`);
    };
    await act(`DELETE ${path}/{vmid}`, vmId, "qmdestroy", remove, check);
  }

  /**
   * Runs a task that locks a VM.
   * @param check runs before the task
   */
  async function act(
    route: string,
    vmId: number,
    type: keyof typeof seconds,
    work: (vm: VmState) => void,
    check: (vm: VmState) => unknown = () => {},
  ): Promise<void> {
    await dataCenter.call(route, `vm/${vmId}`, async () => {
      const vm = get(vmId);
      await check(vm);
      const task = { host: vm.host, type, subject: String(vmId), seconds: seconds[type], locks: [`vm/${vmId}`] };
      await dataCenter.runTask(task, () => work(get(vmId)));
    });
  }

  function switchOff(vm: VmState, kind: string): void {
    if (kind !== "vm.halt") requestState(state, vm.vmId, "stopped");
    if (vm.status === "stopped") return;
    vm.status = "stopped";
    delete vm.running;
    delete vm.appliedSmbios;
    delete vm.applied;
    world.record(kind, `vm/${vm.vmId}`, { host: vm.host });
    power.powerOff(`vm/${vm.vmId}`);
  }

  function get(vmId: number): VmState {
    const vm = state.vms[vmId];
    if (!vm) throw new ProxmoxError(500, `Configuration file 'qemu-server/${vmId}.conf' does not exist`);
    dataCenter.host(vm.host);
    return vm;
  }

  function assertFree(vmId: number): void {
    const { host } = state.vms[vmId] ?? state.containers?.[vmId] ?? {};
    const used = `${state.vms[vmId] ? "VM" : "CT"} ${vmId} already exists on node '${host}'`;
    const reason = host ? used : forbiddenIdReason(state, vmId);
    if (reason) throw new ProxmoxError(500, `unable to create VM ${vmId} - ${reason}`);
  }
}

/** @throws ProxmoxError if the configuration is invalid */
function assertConfig(dataCenter: DataCenter, host: string, config: Properties): void {
  const { cdrom } = config;
  if (cdrom && !hasImage(dataCenter, host, cdrom.fileId)) {
    dataCenter.storage(cdrom.fileId.split(":")[0], "iso");
    throw new ProxmoxError(500, `volume '${cdrom.fileId}' does not exist`);
  }
  if (config.poolId && !dataCenter.state.pools.includes(config.poolId)) {
    throw new ProxmoxError(500, `pool '${config.poolId}' does not exist`);
  }
}
