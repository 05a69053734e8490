/**
 * Reads the VM configurations from which `ownershipOf` decides whether a stack's VMs are ours. A claim is a VM that the
 * stack expects at an ID.
 */

import { observe } from "../../model/observation.ts";
import { type Client, clientOf } from "../group-access.ts";
import { type ConfiguredGuest, GuestConfigs } from "./guest-configs.ts";
import { pathOf, type Setting } from "./vm-control.ts";
import { hiddenGuestReason } from "./vm-id-status.ts";
import { type Inventory, isSameVm, type ListedGuest, readInventory } from "./vm-inventory.ts";
import { type IdentifiedVms, ownershipOf, type VmClaim } from "./vm-ownership.ts";
import { uuidIn } from "./vm-uuid.ts";

/**
 * Reads the VMs at the claimed IDs. If one of ours is missing, it also reads all other VMs, because ours might have
 * been restored under another ID.
 * @param listed the hosts and guests, if the caller has them. @default they are read from Proxmox VE
 * @throws Error if no endpoint can be read
 */
export async function identifyVms(api: Client, claims: readonly VmClaim[], listed?: Inventory): Promise<IdentifiedVms> {
  return identifyWith(api, claims, new GuestConfigs(api, listed ?? (await readInventory(api))));
}

/** Like {@link identifyVms}, for a caller that reads further configurations. @param also VMs to read in any case */
export async function identifyWith(
  api: Client,
  claims: readonly VmClaim[],
  configs: GuestConfigs,
  also: (guest: ListedGuest) => boolean = () => false,
): Promise<IdentifiedVms> {
  const { inventory } = configs;
  const vms = inventory.guests.filter(({ isVm }) => isVm);
  const deployed = claims.filter(({ isNew }) => !isNew);
  const hiddenIds = await hiddenIdsOf(api, deployed, inventory);
  const read = async (wanted: ListedGuest[]): Promise<IdentifiedVms> => {
    const found = await Promise.all((await configs.read(wanted)).map((each) => withRunningUuid(api, claims, each)));
    const byGuest = new Map<ListedGuest, ConfiguredGuest | undefined>(wanted.map((each, at) => [each, found[at]]));
    return { ...inventory, hiddenIds, guests: inventory.guests.map((guest) => byGuest.get(guest) ?? guest) };
  };
  // Also read possible copies: a restored backup has the name of its VM, and a clone's default name ends with it.
  const concerns = (vm: ListedGuest, claim: VmClaim): boolean =>
    isSameVm(vm, claim) || (!claim.isNew && (vm.vmId === claim.plannedId || vm.name?.endsWith(claim.name) === true));
  const first = await read(vms.filter((vm) => also(vm) || claims.some((claim) => concerns(vm, claim))));
  const isSettled = (claim: VmClaim): boolean => {
    const found = ownershipOf(claim, first);
    if (found.kind !== "own" || claim.reportedUuid === undefined) return ["own", "unknown"].includes(found.kind);
    return String(found.guest.config.smbios1).toLowerCase().includes(claim.reportedUuid);
  };
  return deployed.every(isSettled) ? first : read(vms);
}

/**
 * Replaces a pending SMBIOS UUID with the UUID that Orrery has recorded in the state, if the VM still runs with it. The
 * VM then stays ours, so that it is not powered off. If the request fails, the VM counts as unread.
 */
async function withRunningUuid(
  api: Client,
  claims: readonly VmClaim[],
  guest: ConfiguredGuest,
): Promise<ConfiguredGuest> {
  const { config, status } = guest;
  const uuid = claims.find((claim) => isSameVm(guest, claim))?.record?.uuid;
  if (!config || !uuid || status !== "running" || uuidIn(config.smbios1) === uuid) return guest;
  const settings = await observe(() => api.call<Setting[]>("GET", `${pathOf(guest)}/pending`));
  if (!settings.isKnown) return { ...guest, config: undefined, problem: settings.reason };
  const smbios1 = settings.value.find(({ key }) => key === "smbios1")?.value;
  return uuidIn(smbios1) === uuid ? { ...guest, config: { ...config, smbios1 } } : guest;
}

/** Finds the claimed IDs that are in use although no listed guest has them, because the credentials lack `VM.Audit`. */
async function hiddenIdsOf(api: Client, claims: VmClaim[], { guests, hosts }: Inventory): Promise<Map<number, string>> {
  // A standalone host can be down, or was removed with its endpoint. Its IDs cannot be checked then.
  const hasEndpoint = ({ host }: VmClaim) =>
    (api.groups?.length ?? 1) < 2 || hosts.some(({ name, problem }) => name === host && !problem);
  const missing = claims.filter((claim) => hasEndpoint(claim) && !guests.some((guest) => isSameVm(guest, claim)));
  const hidden = missing.map(async ({ vmId, host }): Promise<[number, string][]> => {
    const reason = await hiddenGuestReason(clientOf(api, host), vmId);
    return reason === undefined ? [] : [[vmId, `the token may lack VM.Audit for its VM: ${reason}`]];
  });
  return new Map((await Promise.all(hidden)).flat());
}

/** Returns the VM of a claim; undefined if it is lost or cannot be proven to be ours. */
export function ownVm(seen: IdentifiedVms, claim: VmClaim | undefined): ConfiguredGuest | undefined {
  const found = claim && ownershipOf(claim, seen);
  return found?.kind === "own" ? found.guest : undefined;
}

/**
 * Like {@link ownVm}, but also returns a VM that cannot be read, for example because its host is off. Use it to find out
 * where a VM is, and ask again before a change.
 */
export function expectedVm(seen: IdentifiedVms, claim: VmClaim | undefined): ConfiguredGuest | undefined {
  const found = claim && ownershipOf(claim, seen);
  return found?.kind === "own" || found?.kind === "unknown" ? found.guest : undefined;
}
