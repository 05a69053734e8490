/**
 * Decides whether a VM is ours. The provider finds VMs by their ID alone, and Proxmox VE offers a freed ID to the next
 * guest, so the plan, the hooks and the commands ask {@link ownershipOf} first. The main proof is the VM's record
 * (`VmRecord`): the UUID and other values that Orrery has stored in the state. Pure functions.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/API2/Qemu.pm (a migration, a rollback and a restore keep the
 * SMBIOS UUID; a clone and a restore with "unique" get a new one, and new MAC addresses).
 */
import type { VmRecord } from "../../model/vm-record.ts";
import type { ConfiguredGuest } from "./guest-configs.ts";
import { optionsIn } from "./manual-settings.ts";
import { hasOtherOwner, hasPlannedIdentity, macAddressIn, type PlannedIdentity } from "./planned-identity.ts";
import { isNodeDescription } from "./vm-arguments.ts";
import type { VmConfig } from "./vm-control.ts";
import { gapIn, type Inventory, isSameVm } from "./vm-inventory.ts";
import { uuidIn } from "./vm-uuid.ts";

/** A VM that a stack expects at an ID. It contains nothing that a refresh can have copied from another guest. */
export interface VmClaim extends PlannedIdentity {
  /** Name of its Pulumi resource. */
  name: string;
  vmId: number;
  /** A host that it has been on, which selects the endpoint. @default all endpoints */
  host?: string;
  record?: VmRecord;
  /** Address of its node. @default it has no configuration */
  address?: string;
  /** ID in the stack file, which chooses among several restored backups. @default none */
  plannedId?: number;
  /** Whether the node was never deployed, so that no copy of it can exist. @default false */
  isNew?: true;
  /** UUID that the node reports to a client with the cluster's credentials. @default it was not asked, or is silent */
  reportedUuid?: string;
}

/** An inventory with the configurations that `identifyVms` has read for some claims. */
export interface IdentifiedVms extends Inventory {
  guests: ConfiguredGuest[];
  /** IDs that no listed guest has, but that are not known to be free either, with the reason. */
  hiddenIds: ReadonlyMap<number, string>;
}

type ReadGuest = ConfiguredGuest & { config: VmConfig };

/** `other` is the guest that has the claimed ID instead. No resource that acts on this ID may change then. */
export type VmOwnership =
  /** `rival` is a copy that runs while ours is off, or a backup of ours that the stack file names. */
  | { kind: "own"; guest: ReadGuest; rival?: ConfiguredGuest }
  /** Proxmox VE has not answered. */
  | { kind: "unknown"; reason: string; guest?: ConfiguredGuest }
  /** The guest at the ID resembles ours, but nothing proves it. */
  | { kind: "unproven"; reason: string; guest: ReadGuest }
  | { kind: "lost"; other?: ConfiguredGuest }
  /** Our VM has another ID. */
  | { kind: "restored"; guest: ReadGuest; other?: ConfiguredGuest }
  /** Our VM is gone, and a guest with a new identity descends from it. */
  | { kind: "copied"; guest: ReadGuest; other?: ConfiguredGuest };

/** Returns the description of the empty VM that stands in for a missing one, so that the provider can delete it. */
export function placeholderDescription(name: string): string {
  return `placeholder for ${name}, which Orrery is about to delete`;
}

/** Checks the guest at the claimed ID. If that isn't ours, searches the other VMs for a restored backup or a copy. */
export function ownershipOf(claim: VmClaim, seen: IdentifiedVms): VmOwnership {
  const holder = seen.guests.find((guest) => isSameVm(guest, claim));
  const gap = holder ? undefined : (gapIn(seen, claim.host) ?? seen.hiddenIds.get(claim.vmId));
  if (gap) return { kind: "unknown", reason: gap };
  if (holder?.isVm) {
    if (!isRead(holder)) return { kind: "unknown", reason: holder.problem ?? "it was not read", guest: holder };
    const verdict = verdictOnHolder(claim, holder, seen);
    if (verdict) return verdict;
  }
  if (claim.isNew) return { kind: "lost", other: holder };

  const others = seen.guests.filter((guest) => guest.isVm && guest !== holder);
  const read = others
    .filter(isRead)
    .sort((a, b) => Number(b.vmId === claim.plannedId) - Number(a.vmId === claim.plannedId));
  const restored = read.find(({ config }) => isRestored(claim, config));
  if (restored) return { kind: "restored", guest: restored, other: holder };
  const copy = [...(holder?.isVm && isRead(holder) ? [holder] : []), ...read].find(({ config }) =>
    isCopy(claim, config),
  );
  if (copy) return { kind: "copied", guest: copy, other: holder };
  const unread = holder ? undefined : others.find(({ problem, name }) => problem && name === claim.name);
  return unread
    ? { kind: "unknown", reason: `VM ${unread.vmId} can be its backup, and cannot be read: ${unread.problem}` }
    : { kind: "lost", other: holder };
}

/**
 * Judges the VM at the claimed ID; undefined if it is not ours. The recorded UUID proves it. If no UUID is recorded,
 * the planned MAC address or tags prove it, and so does the UUID that the node reports.
 */
function verdictOnHolder(claim: VmClaim, guest: ReadGuest, seen: IdentifiedVms): VmOwnership | undefined {
  const { config } = guest;
  const isRival = ({ vmId, status }: ConfiguredGuest): boolean =>
    vmId === claim.plannedId || (status === "running" && guest.status === "stopped");
  const own: VmOwnership = { kind: "own", guest, rival: copiesOf(claim, guest, seen).find(isRival) };
  const unproven = (reason: string): VmOwnership => ({ kind: "unproven", reason, guest });
  if (isPlaceholder(claim, config) || hasUuid(config, claim.record?.uuid)) return own;
  // A restore only writes the configuration at its end.
  if (config.lock === "create" && config.net0 === undefined)
    return { kind: "unknown", reason: "it is being created or restored", guest };
  // A user can give a node the ID and the MAC address of another VM, for example to keep a DHCP reservation. At a new
  // ID, the VM must therefore also resemble the node.
  const isOtherId = claim.isNew || (claim.record?.vmId ?? claim.vmId) !== claim.vmId;
  const isPlanned = hasPlannedIdentity(claim, config) && (!isOtherId || resembles(claim, config));
  const isReported = hasUuid(config, claim.reportedUuid);
  if (isRecorded(claim)) {
    // A state from a backup does not know that the node's VM was created again since, so the UUID that the node reports
    // also counts.
    if (isPlanned && isReported) return own;
    return isPlanned && claim.template ? unproven("it has the template's tags, but another UUID") : undefined;
  }
  if (isReported) return own;
  const answering = seen.guests.find((each) => each.config && hasUuid(each.config, claim.reportedUuid));
  if (isPlanned) return answering ? unproven(`the node runs in VM ${answering.vmId}`) : own;
  // A VM that Orrery has created in the place of the recorded one would have the planned identity.
  if (answering || claim.isNew || claim.record?.uuid || !resembles(claim, config)) return undefined;
  return unproven(
    claim.template ? "it does not have exactly the template's tags" : "it does not have the node's MAC address",
  );
}

/** Returns the other VMs that descend from a node's VM. One that runs has the node's keys and address. */
export function copiesOf(claim: VmClaim, own: ConfiguredGuest, { guests }: IdentifiedVms): ConfiguredGuest[] {
  return guests.filter((guest) => guest !== own && guest.isVm && isRead(guest) && isCopy(claim, guest.config));
}

/** Returns whether only the recorded UUID proves the claim. */
export function isRecorded({ record, vmId }: VmClaim): boolean {
  return record?.uuid !== undefined && !record.mayBeReplaced && record.vmId === vmId;
}

/** Returns the parts of a record that identify a VM. */
export function identityIn(config: VmConfig): Pick<VmRecord, "uuid" | "macAddress" | "ctime" | "ipConfig"> {
  const { smbios1, meta = "", ipconfig0 } = config;
  return {
    uuid: uuidIn(smbios1),
    macAddress: macAddressIn(config),
    ctime: Number(optionsIn(String(meta), "").ctime) || undefined,
    ipConfig: ipconfig0 === undefined ? undefined : String(ipconfig0),
  };
}

/**
 * Returns whether a VM is ours, restored under another ID. A template also needs its tags, by which Cluster API finds
 * it.
 */
function isRestored(claim: VmClaim, config: VmConfig): boolean {
  const isSame = hasUuid(config, claim.record?.uuid);
  if (claim.template) return isSame && hasPlannedIdentity(claim, config);
  if (claim.record?.uuid) return isSame;
  return hasPlannedIdentity(claim, config) && resembles(claim, config);
}

/**
 * Returns whether a VM is a clone or a restored backup of a node's VM, judging by its UUID, addresses and creation
 * time. Anyone can set these values, so a match never permits changing that VM.
 */
export function isCopy(claim: VmClaim, config: VmConfig): boolean {
  const { name, record, address, template, macAddresses = [] } = claim;
  if (template || Number(config.template) === 1) return false;
  // Each claim is compared with each VM, so the identity is only parsed if the address or the name fits.
  const ipConfig = String(config.ipconfig0 ?? "");
  const hasAddress = record?.ipConfig ? ipConfig === record.ipConfig : ipConfig.includes(`=${address}/`);
  if (hasUuid(config, record?.uuid)) return true;
  if (hasOtherOwner(claim, config) && record?.ctime === undefined) return false;
  if (hasAddress && macAddresses.includes(macAddressIn(config) ?? "") && !hasOtherOwner(claim, config)) return true;
  if (record?.ctime === undefined) return hasAddress && isNodeDescription(String(config.description));
  // The nodes of a cluster are often created in the same second, so the address must fit too, or the name for an
  // imported VM without a cloud-init drive.
  return (
    (record.ipConfig ? hasAddress : String(config.name).endsWith(name)) && identityIn(config).ctime === record.ctime
  );
}

function resembles(claim: VmClaim, config: VmConfig): boolean {
  const name = claim.template ? `talos-${claim.template.replaceAll(".", "-")}` : claim.name;
  return (config.name === name && !hasOtherOwner(claim, config)) || isCopy(claim, config);
}

function isPlaceholder({ name }: VmClaim, config: VmConfig): boolean {
  return String(config.description).trim() === placeholderDescription(name) && config.net0 === undefined;
}

function hasUuid(config: VmConfig, uuid: string | undefined): boolean {
  return uuid !== undefined && uuidIn(config.smbios1) === uuid;
}

function isRead(guest: ConfiguredGuest): guest is ReadGuest {
  return guest.config !== undefined;
}

/** Returns the guest that has the claimed ID and is not ours; undefined if the ID is free, ours, or not known. */
export function foreignGuestIn(ownership: VmOwnership): ConfiguredGuest | undefined {
  return "other" in ownership ? ownership.other : undefined;
}

/** `the VM "nas" on host pve01` */
export function describeGuest({ isVm, name, config, host }: ConfiguredGuest): string {
  const known = config?.name ?? config?.hostname ?? name;
  return `the ${isVm ? "VM" : "container"}${known ? ` "${known}"` : ""} on host ${host}`;
}
