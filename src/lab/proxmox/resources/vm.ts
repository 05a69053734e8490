import { randomInt } from "node:crypto";
import { messageOf } from "../../../model/message.ts";
import { isRecord, type Properties, withoutNotes } from "../../protocol/properties.ts";
import { type CallContext, PartialFailure, type ResourceState, type ResourceType } from "../../protocol/provider.ts";
import { privilegesOn } from "../access.ts";
import { pluggedDisks } from "../csi-volumes.ts";
import { assertUnlocked, ProxmoxError } from "../errors.ts";
import { haOf, purgeResource } from "../ha.ts";
import type { VmState } from "../state.ts";
import type { VirtualMachines } from "../vm.ts";
import { setSmbios } from "../vm-identity.ts";
import { kindOf, volumeIdOf } from "../volumes.ts";
import { changedInputs, define, hasValue } from "./define.ts";
import {
  assertNoShrinking,
  disksDiffer,
  movedDisks,
  otherOptions,
  plannedDisks,
  resizedDisks,
  sentDisks,
} from "./vm-disks.ts";
import { validateVm, vmDefaults, vmType } from "./vm-inputs.ts";
import { readSmbios, sentSmbios, smbiosDiffers } from "./vm-smbios.ts";

/** Inputs that only affect the provider, not Proxmox. */
const providerOnly = [
  "deleteUnreferencedDisksOnDestroy",
  "migrate",
  "purgeOnDestroy",
  "reboot",
  "rebootAfterUpdate",
  "started",
  "stopOnDestroy",
  ...Object.keys(vmDefaults).filter((name) => name.startsWith("timeout")),
];

export function vmResource(vms: VirtualMachines): [string, ResourceType] {
  return define({
    token: "proxmoxve:index/vmLegacy:VmLegacy",
    defaults: vmDefaults,
    type: vmType,
    validate: validateVm,
    replaces: replacingInputs,
    kept,
    deleteBeforeReplace: true,
    compared: (inputs) => ({ ...inputs, initialization: { ...inputs.initialization, fileFormat: undefined } }),
    endless: endlessDifferences,
    create: (inputs) => create(vms, inputs),
    async read(id, inputs, outputs) {
      // Source: github.com/bpg/terraform-provider-proxmox, proxmoxtf/resource/vm/vm.go (`Importer`).
      const isImport = Object.keys({ ...inputs, ...outputs }).length === 0;
      if (isImport && !/^.+\/\d+$/.test(id)) throw new Error(`unexpected format of ID (${id}), expected node/id`);
      return read(vms, id, inputs, outputs);
    },
    async update(id, olds, outputs, inputs, { ignoreChanges = [] }) {
      const news = planOf(inputs, outputs, ignoreChanges);
      const actual = vms.dataCenter.state.vms[Number(id)]?.config ?? {};
      // The provider only sends settings that differ from its state, and the bridge removes the ignored differences.
      // Source: github.com/pulumi/pulumi-terraform-bridge, pkg/tfshim/sdk-v2/instance_diff.go (`processIgnoreChanges`).
      const unsent = [
        ...hardware.filter((name) => !isOutdated(name, outputs, news)),
        ...ignoreChanges.filter((name) => name in actual),
      ];
      const known = unsent.map((name) => [name, actual[name]]);
      try {
        const stored = { ...outputs, ...(ignoreChanges.includes("disks") && { disks: actual.disks }) };
        const sent = { ...news, ...Object.fromEntries(known), smbios: news.smbios };
        const updated = await update(vms, Number(id), olds, sent, stored);
        // The provider only compares the old disks with the new ones after it has changed the VM.
        if (outputs.disks?.some((disk: Properties) => !disk.interface))
          throw new Error(
            "Defined disk interface not supported. Interface was , but only [ide sata scsi virtio] are supported",
          );
        return updated;
      } catch (error) {
        const planned = [...hardware, "disks", "smbios"].map((name) => [name, withoutNotes(news[name])]);
        throw new PartialFailure(messageOf(error), { id, outputs: { ...outputs, ...Object.fromEntries(planned) } });
      }
    },
    delete: (id, inputs) => remove(vms, Number(id), inputs),
  });
}

/**
 * Hardware that the provider compares with its state, and not with the VM. After a failed update, the state contains
 * the planned values, and the next update only reads the actual ones.
 * Source: github.com/hashicorp/terraform-plugin-sdk, helper/schema/resource.go (`Apply`);
 * github.com/pulumi/pulumi-terraform-bridge, pkg/tfbridge/provider.go (`initializationError`).
 */
const hardware = [
  "cpu",
  "memory",
  "hostpcis",
  "usbs",
  "efiDisk",
  "initialization",
  "machine",
  "tabletDevice",
  "audioDevice",
  "serialDevices",
  "virtiofs",
  "watchdog",
];

/** Returns the inputs with the stored values of what is computed or ignored. */
function planOf(inputs: Properties, outputs: Properties, ignoreChanges: string[]): Properties {
  const plan = { ...inputs };
  for (const name of ["efiDisk", "initialization"].filter((each) => isRecord(inputs[each]))) {
    const stored = Object.entries(outputs[name] ?? {}).filter(
      ([key]) => ignoreChanges.includes(`${name}.${key}`) || (key === "fileFormat" && !inputs[name].fileFormat),
    );
    plan[name] = { ...inputs[name], ...Object.fromEntries(stored) };
  }
  if (Array.isArray(inputs.disks)) plan.disks = plannedDisks(inputs.disks, outputs.disks, ignoreChanges);
  if (ignoreChanges.includes("smbios")) plan.smbios = outputs.smbios;
  else if (isRecord(inputs.smbios)) {
    const ignored = Object.entries(outputs.smbios ?? {}).filter(([key]) => ignoreChanges.includes(`smbios.${key}`));
    plan.smbios = {
      ...inputs.smbios,
      uuid: inputs.smbios.uuid || outputs.smbios?.uuid,
      ...Object.fromEntries(ignored),
    };
  }
  return plan;
}

function isOutdated(name: string, outputs: Properties, news: Properties): boolean {
  return changedInputs({ [name]: outputs[name] }, { [name]: news[name] }).length > 0;
}

/**
 * Settings that a VM keeps if they are removed from the inputs: a VM always keeps its last disk and its pool.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.112.0: proxmoxtf/resource/vm/vm.go and disk/schema.go
 * (`Optional` and `Computed`).
 */
const kept = ["bootOrders", "disks", "name", "poolId", "serialDevices", "tags", "vmId"];

/**
 * Returns inputs that require a replacement. The bridge deletes the old VM first, because the program sets the name.
 * Source: github.com/bpg/terraform-provider-proxmox, proxmoxtf/resource/vm/vm.go (`ForceNew`; adding or removing an EFI
 * disk or a TPM replaces nothing); github.com/pulumi/pulumi-terraform-bridge, pkg/tfbridge/schema.go
 * (`nameRequiresDeleteBeforeReplace`); github.com/muhlba91/pulumi-proxmoxve, provider/resources.go (`SetAutonaming`).
 */
function replacingInputs({ migrate }: Properties): string[] {
  return migrate === true ? ["vmId"] : ["vmId", "nodeName"];
}

/**
 * Returns differences without a changed input: those of the actual hardware, and the provider always reads disks
 * without the speed limits that it adds to the inputs. It never converts a disk to another format.
 */
function endlessDifferences(news: Properties, { ignoreChanges = [] }: CallContext, outputs: Properties): string[] {
  const { disks = [] } = news;
  const hasSpeeds = disks.some(
    ({ speed = {} }: Properties, index: number) =>
      !ignoreChanges.includes(`disks[${index}].speed`) && Object.values(speed).every((limit) => limit === 0),
  );
  const hasFormats = disks.some(
    ({ fileFormat }: Properties, index: number) =>
      !ignoreChanges.includes(`disks[${index}].fileFormat`) &&
      fileFormat &&
      fileFormat !== (outputs.disks?.[index]?.fileFormat ?? fileFormat),
  );
  const plan = planOf(news, outputs, ignoreChanges);
  const outdated = hardware.filter((name) => isOutdated(name, outputs, plan));
  if (smbiosDiffers(outputs, plan)) outdated.push("smbios");
  if (hasSpeeds || hasFormats || disksDiffer(outputs.disks, plan.disks)) outdated.unshift("disks");
  return outdated.filter((name) => !ignoreChanges.includes(name));
}

/**
 * The provider repeats a request that has failed with status 500, and then treats "already exists" as success. It
 * therefore takes over any VM with the same ID on that host.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmox/nodes/vms/vms.go (`CreateVM`).
 */
async function create(vms: VirtualMachines, inputs: Properties): Promise<ResourceState> {
  const host = String(inputs.nodeName);
  const vmId = Number(inputs.vmId ?? (await vms.nextId()));
  await vms
    .create(vmId, host, configOf(vmId, { ...inputs, ...(inputs.smbios && { smbios: sentSmbios(inputs.smbios) }) }))
    .catch((error) => {
      if (!messageOf(error).includes(`VM ${vmId} already exists on node '${host}'`)) throw error;
    });
  try {
    if (inputs.started === true && inputs.template !== true && (await vms.status(vmId)) === "stopped") {
      await vms.start(vmId);
    }
  } catch (error) {
    // The VM exists but is stopped. The engine saves it in the state, and the next run starts it.
    const vm = vms.dataCenter.state.vms[vmId];
    if (!vm) throw error;
    throw new PartialFailure(messageOf(error), { id: String(vmId), outputs: outputsOf(vm, inputs) });
  }
  const state = await read(vms, String(vmId), inputs, { smbios: inputs.smbios });
  if (!state) throw new Error(`VM ${vmId} does not exist after it was created`);
  return { id: state.id, outputs: state.outputs };
}

/**
 * Also used for imports, which have no inputs and the ID `<host>/<vm id>`.
 * @param stored the state, which decides which disks and SMBIOS settings are read
 */
async function read(
  vms: VirtualMachines,
  id: string,
  inputs: Properties,
  stored: Properties,
): Promise<ResourceState | undefined> {
  const vmId = Number(id.split("/").at(-1));
  const vm = await vms.locate(vmId);
  if (!vm) return undefined;
  await vms.config(vmId);
  await vms.status(vmId);
  // The provider asks the storage for the formats of the disks.
  if (!privilegesOn(vms.dataCenter.state, `/vms/${vmId}`).includes("VM.Config.Disk")) {
    throw new ProxmoxError(403, `Permission check failed (/vms/${vmId}, VM.Config.Disk)`);
  }
  const providerSettings = Object.fromEntries(
    providerOnly.flatMap((name) => {
      const value = inputs[name] ?? vmDefaults[name];
      return value === undefined ? [] : [[name, value]];
    }),
  );
  const own = (vm.config.disks ?? []).map((disk: Properties) => ({ ...disk, size: sizeOf(vm, disk) }));
  // An import reads all attached disks. A refresh reads those in the state, and keeps an empty entry for a missing one.
  // Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/disk/disk.go (`Read`).
  const imported = Object.keys(inputs).length === 0;
  const attached: Properties[] = [...own, ...pluggedDisks(vms.dataCenter, vm)];
  const recorded: Properties[] = stored.disks ?? [];
  const refreshed = recorded.map((disk) => attached.find((each) => each.interface === disk.interface) ?? {});
  const disks = imported ? attached : refreshed.length > 0 ? refreshed : own;
  const { smbios: _, ...config } = vm.config;
  const current: Properties = {
    ...config,
    ...readSmbios(vm, stored),
    ...(disks.length > 0 ? { disks } : {}),
    ...readUsbs(config),
    ...providerSettings,
    nodeName: vm.host,
    started: vm.status === "running",
  };
  if ("vmId" in inputs || imported) current.vmId = vmId;
  // Generated MAC addresses are not part of the inputs.
  const given: Properties[] = inputs.networkDevices ?? [];
  if (given.length > 0) {
    current.networkDevices = current.networkDevices.map(({ macAddress, ...device }: Properties, index: number) =>
      given[index] && given[index].macAddress === undefined ? device : { ...device, macAddress },
    );
  }
  return { id: String(vmId), inputs: current, outputs: outputsOf(vm, current) };
}

/** The provider takes a VM that is off out of high availability, and adds it again. Source: `migrateStoppedHAVM`. */
async function move(vms: VirtualMachines, { vmId, status }: VmState, target: string): Promise<void> {
  const { state } = vms.dataCenter;
  const id = `vm:${vmId}`;
  const resource = status === "stopped" ? state.ha?.resources[id] : undefined;
  if (resource) purgeResource(state, id);
  try {
    await vms.migrate(vmId, target);
  } finally {
    if (resource) haOf(state).resources[id] = { ...resource, failback: true };
  }
}

/** @param stored the outputs in the state, with which the provider compares the inputs */
async function update(
  vms: VirtualMachines,
  vmId: number,
  olds: Properties,
  inputs: Properties,
  stored: Properties,
): Promise<Properties> {
  const vm = await assertOnHost(vms, vmId, olds.nodeName);
  const own = Object.entries(vm.config).filter(([name]) => kept.includes(name) && !hasValue(inputs[name]));
  const news = { ...inputs, ...Object.fromEntries(own) };
  if (vm.host !== news.nodeName) await move(vms, vm, String(news.nodeName));
  const disks: Properties[] = news.disks ?? [];
  const known: Properties[] = (hasValue(inputs.disks) ? stored.disks : undefined) ?? vm.config.disks ?? [];
  const disksChange = disksDiffer(known, disks) || changedInputs(otherOptions(olds), otherOptions(news)).length > 0;
  assertPossible(vm, olds, { ...news, disks: disksChange ? disks : [] }, known);
  const config = configOf(vmId, { ...news, smbios: vm.config.smbios }, vm);
  if (!config.smbios) delete config.smbios;
  if (config.disks) config.disks = disksChange ? sentDisks(vm, known, disks) : vm.config.disks;
  const wanted = disks.map((disk) => disk.interface);
  const present: Properties[] = vm.config.disks ?? [];
  const actual = (disk: Properties) => present.find((each) => each.interface === disk.interface) ?? disk;
  const misplaced = movedDisks(known, disks).find((disk) => vm.volumes[disk.interface]?.storage === disk.datastoreId);
  const changed = changedInputs(vm.config, config);
  if (disksChange && disks.some((disk) => actual(disk).aio !== disk.aio)) changed.push("aio");
  if (smbiosDiffers(stored, news)) changed.push("smbios");
  await moveSmallVolumes(vms, vm, config, news);
  const unplugged = disksChange ? Object.keys(vm.plugged ?? {}).filter((name) => !wanted.includes(name)) : [];
  const isConverted = news.template === true && vm.config.template !== true;
  if (changed.length > 0 || unplugged.length > 0) await vms.configure(vmId, config, unplugged);
  if (changed.includes("smbios")) setSmbios(vm, news.smbios && sentSmbios(news.smbios));
  if (isConverted && vm.status === "running") await shutDown(vms, vmId, news);
  assertNoShrinking(vm, known, disks);
  if (misplaced) throw new Error("you can't move to the same storage with same format");
  const grown = resizedDisks(vm, known, disks);
  const isPending = vm.status === "running" && news.rebootAfterUpdate === false && needsRestart(changed);
  if (grown.length > 0 && isPending) throw new Error(needsPowerOff("resize disks"));
  for (const { interface: name, size } of grown) await vms.resize(vmId, name, size);
  await settlePower(vms, vmId, changed, olds, news);
  const state = await read(vms, String(vmId), news, news);
  if (!state) throw new Error(`VM ${vmId} went away while it was updated`);
  return state.outputs;
}

/** The provider stops the VM, and creates the cloud-init drive again. Proxmox VE converts the EFI disk if it must. */
async function moveSmallVolumes(
  vms: VirtualMachines,
  vm: VmState,
  config: Properties,
  news: Properties,
): Promise<void> {
  const { efiDisk, initialization: drive } = config;
  if (efiDisk?.fileFormat && kindOf(efiDisk.datastoreId) !== "dir") config.efiDisk = { ...efiDisk, fileFormat: "raw" };
  if (!drive || ["datastoreId", "fileFormat"].every((key) => drive[key] === vm.config.initialization?.[key])) return;
  assertUnlocked(vm);
  if (vm.status === "running") await shutDown(vms, vm.vmId, news);
  config.initialization = vms.renewDrive(vm, drive);
}

/**
 * Returns a VM that is still on the host in the state. The provider only searches for a VM when it reads it.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmUpdate`, `vmDelete`).
 */
async function assertOnHost(vms: VirtualMachines, vmId: number, host: unknown): Promise<VmState> {
  const vm = await vms.locate(vmId);
  if (vm?.host === host) return vm as VmState;
  throw new ProxmoxError(500, `Configuration file 'nodes/${host}/qemu-server/${vmId}.conf' does not exist`);
}

/** @throws Error if the provider cannot make the change in the VM's current state */
function assertPossible(vm: VmState, olds: Properties, news: Properties, known: Properties[]): void {
  const blocked = vm.status === "running" && news.rebootAfterUpdate === false;
  for (const [index, { interface: name }] of news.disks.entries()) {
    // The provider would attach the old disk's volume to the new interface, because `path_in_datastore` is computed and
    // stays at its position in the list.
    const old = olds.disks?.[index];
    if (!vm.volumes[name] && old?.interface)
      throw new Error(`the new disk ${name} would get the volume of ${old.interface}, and destroy its data`);
  }
  if (blocked && movedDisks(known, news.disks).length > 0) {
    throw new Error(needsPowerOff("move disks between datastores"));
  }
  if (blocked && changedInputs(vm.config, news).includes("tpmState")) {
    throw new Error(needsPowerOff("add, remove, or update the TPM device"));
  }
  const [old, drive] = [vm.config.initialization, news.initialization];
  const isMoved = old && drive && (drive.interface !== old.interface || drive.datastoreId !== old.datastoreId);
  if (isMoved && blocked) throw new Error(needsPowerOff("move the Cloud-Init drive"));
}

function needsPowerOff(operation: string): string {
  return `cannot ${operation} while the VM is running because this change requires the VM to be powered off, but automatic power-offs/reboots are disabled by 'reboot_after_update = false'`;
}

/**
 * Settings that change while a VM runs. The provider restarts it for all others.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.112.0: proxmoxtf/resource/vm/vm.go (`vmUpdate`,
 * `rebootRequired`).
 */
const changedInPlace = [
  "cdrom",
  "description",
  "disks",
  "name",
  "networkDevices",
  "onBoot",
  "poolId",
  "protection",
  "smbios",
  "startup",
  "tags",
];

function needsRestart(changed: string[]): boolean {
  return changed.some((name) => !changedInPlace.includes(name));
}

/** Starts, stops or restarts the VM if necessary and allowed. */
async function settlePower(
  vms: VirtualMachines,
  vmId: number,
  changed: string[],
  olds: Properties,
  news: Properties,
): Promise<void> {
  const status = await vms.status(vmId);
  if (news.started === true) {
    if (status === "stopped") return vms.start(vmId);
    if (news.rebootAfterUpdate === true && needsRestart(changed)) {
      // Without an agent the provider does not wait for the guest: day-two changes must not rely on it.
      if (news.agent?.enabled === true) await shutDown(vms, vmId, news);
      else await vms.stop(vmId);
      await vms.start(vmId);
    }
  } else if (olds.started === true && status === "running") {
    await shutDown(vms, vmId, news);
  }
}

/** The provider waits exactly as long as Proxmox VE does before it cuts the power. Source: `vmShutdown` in the same file. */
async function shutDown(vms: VirtualMachines, vmId: number, { timeoutShutdownVm }: Properties): Promise<void> {
  if (!(await vms.shutdown(vmId, timeoutShutdownVm, true))) return;
  throw new Error(`VM shutdown: timeout while waiting for task "qmshutdown:${vmId}" to complete`);
}

async function remove(vms: VirtualMachines, vmId: number, inputs: Properties): Promise<void> {
  const { nodeName, stopOnDestroy, deleteUnreferencedDisksOnDestroy } = inputs;
  await assertOnHost(vms, vmId, nodeName);
  if ((await vms.status(vmId)) === "running") {
    if (stopOnDestroy === true) await vms.stop(vmId);
    else await vms.shutdown(vmId);
  }
  await vms.destroy(vmId, deleteUnreferencedDisksOnDestroy !== false);
}

/** Returns the content of the configuration file. A missing MAC address is generated once. */
function configOf(vmId: number, inputs: Properties, existing?: VmState): Properties {
  const config = Object.fromEntries(
    Object.entries(inputs).filter(([name]) => !providerOnly.includes(name) && name !== "nodeName" && name !== "vmId"),
  );
  if (config.tags) config.tags = config.tags.toSorted();
  const known = existing?.config.networkDevices ?? [];
  // Real addresses are random. That matters for a template, which often gets the ID of a deleted one.
  const seed = config.template ? randomInt(2 ** 20) : vmId;
  if (config.networkDevices) {
    config.networkDevices = config.networkDevices.map((device: Properties, index: number) => ({
      ...device,
      macAddress: device.macAddress ?? known[index]?.macAddress ?? generatedMac(seed, index),
    }));
  }
  return config;
}

function generatedMac(vmId: number, index: number): string {
  const digits = (vmId * 16 + index).toString(16).toUpperCase().padStart(6, "0").slice(-6);
  return `BC:24:11:${digits.slice(0, 2)}:${digits.slice(2, 4)}:${digits.slice(4, 6)}`;
}

/** In reality, empty values and a description of their types, of about this size. */
const remainingState = "-".repeat(3000);

/** Returns the actual size of a disk. */
function sizeOf(vm: VmState, disk: Properties): number {
  return vm.volumes[disk.interface]?.sizeGiB ?? disk.size;
}

/** Returns the name of the volume that is at an interface now. */
function pathOf(vm: VmState, name: string): string {
  return volumeIdOf(vm, name).replace(/^[^:]*:/, "");
}

/** The provider only reads usb0 to usb3. Source: proxmoxtf/resource/vm/vm.go (`getUSBInfo`). */
function readUsbs({ usbs }: Properties): Properties {
  return usbs ? { usbs: usbs.slice(0, 4) } : {};
}

/** Returns the state that the provider reads. */
function outputsOf(vm: VmState, inputs: Properties): Properties {
  const providerSettings = Object.entries(inputs).filter(([name]) => providerOnly.includes(name));
  const { smbios: _, ...config } = vm.config;
  return {
    ...withoutNotes({ ...config, ...readUsbs(config) }),
    ...readSmbios(vm, inputs),
    ...Object.fromEntries(providerSettings),
    nodeName: vm.host,
    vmId: vm.vmId,
    started: vm.status === "running",
    disks: (withoutNotes(inputs).disks ?? []).map((disk: Properties) =>
      disk.interface ? { pathInDatastore: pathOf(vm, disk.interface), ...disk, size: sizeOf(vm, disk) } : {},
    ),
    __pulumi_raw_state_delta: remainingState,
  };
}
