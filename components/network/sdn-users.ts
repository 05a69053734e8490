/**
 * Finds the guests, subnets, VNets and zones of other owners that depend on Orrery's SDN objects. Proxmox VE deletes a
 * VNet even while guests use it. It does refuse to delete a VNet with subnets, a zone with VNets or a controller in
 * use, but that error would only come after Orrery has deleted everything else.
 * Source: github.com/proxmox/pve-network, src/PVE/Network/SDN (`on_delete_hook` of each plugin).
 */

import { messageOf } from "../../src/model/message.ts";
import { isOfFamily } from "../../src/model/resource-types.ts";
import type { StoredResources } from "../../src/model/stored-resources.ts";
import type { Client } from "../../src/proxmox/group-access.ts";
import { blindSpot, bridgesIn, readReferences, usersOf } from "../../src/proxmox/guest-references.ts";
import type { ListedGuest } from "../../src/proxmox/vms/vm-inventory.ts";
import { existingObjects, listSubnets, type SdnObject } from "./sdn-objects.ts";
import { onlineHosts } from "./sdn-pending.ts";
import type { StoredSdn } from "./stored-sdn.ts";

/** Returns the IDs of the VMs and containers in a state, which a destroy deletes. */
export function storedGuestIds(state: StoredResources, isIncluded: (urn: string) => boolean = () => true): number[] {
  return [...state].flatMap(({ urn, type, outputs }) =>
    isOfFamily(type, "proxmox") && /:(Vm|Container|ClonedVm)\w*$/.test(type) && isIncluded(urn)
      ? Number(outputs.vmId)
      : [],
  );
}

/**
 * Returns why VNets must not be deleted; undefined if they can. Another owner's VNet with the same name is ignored,
 * because Orrery never deletes it.
 * @param isDeleted returns whether the same run deletes a guest
 */
export async function usedVnetsProblem(
  api: Client,
  vnets: readonly SdnObject[],
  { subnets }: Pick<StoredSdn, "subnets">,
  isDeleted: (guest: ListedGuest) => boolean = () => false,
): Promise<string | undefined> {
  const subject = (ids: string[]) => `cannot delete the VNet ${ids.join(", ")}`;
  try {
    const existing = await existingObjects(api, vnets);
    const ids = existing.map(({ id }) => id);
    if (ids.length === 0) return undefined;
    const references = await readReferences(api, bridgesIn, (guest) => !isDeleted(guest));
    const problems: string[] = [];
    for (const id of ids) {
      const users = usersOf(references, id);
      const others = (await listSubnets(api, id))
        .map(({ cidr }) => cidr)
        .filter((cidr) => !subnets.some((own) => own.vnet === id && own.cidr === cidr));
      if (users.length > 0)
        problems.push(
          `${subject([id])}, because it is used by ${users.join(", ")}; connect them to another network first`,
        );
      if (others.length > 0)
        problems.push(
          `${subject([id])}, because it has subnets that Orrery did not create (${others.join(", ")}); move them to another VNet first`,
        );
    }
    const unread = await inZonesOf(api, existing, references.unread);
    const unknown = blindSpot({ ...references, unread });
    const lost = references.gaps.length > 0 ? "" : ", or remove a lost host from `proxmox.hosts` and deploy `shared`";
    if (unknown) problems.push(`${subject(ids)}, because its guests are unknown: ${unknown}${lost}`);
    return problems.join("\n") || undefined;
  } catch (error) {
    return `${subject(vnets.map(({ id }) => id))}, because its guests are unknown: ${messageOf(error)}`;
  }
}

/**
 * Returns the guests on hosts that are in the zone of one of the VNets. A zone without a list of hosts is on all of
 * them.
 */
async function inZonesOf<G extends ListedGuest>(api: Client, vnets: readonly SdnObject[], guests: G[]): Promise<G[]> {
  if (guests.length === 0) return [];
  const zones = await api.call<{ zone: string; nodes?: string }[]>("GET", "/cluster/sdn/zones");
  const lists = vnets.map(({ values }) => zones.find(({ zone }) => zone === values.zone)?.nodes);
  return guests.filter(({ host }) => lists.some((hosts) => !hosts || hosts.split(",").includes(host)));
}

/** Returns why the zone and its controller must not be deleted; undefined if they can. */
export async function usedZoneProblem(
  api: Client,
  { zone, vnets, controller }: StoredSdn,
): Promise<string | undefined> {
  if (!zone || (await existingObjects(api, [zone])).length === 0) return undefined;
  const [own, all, zones] = await Promise.all([
    existingObjects(api, [...vnets.values()]),
    vnetsIn(api, zone),
    api.call<{ zone: string; controller?: string }[]>("GET", "/cluster/sdn/zones"),
  ]);
  const others = all.filter((id) => !own.some((each) => each.id === id));
  if (others.length > 0)
    return `cannot delete the zone ${zone.id}, because it has VNets that this stack did not create (${others.join(", ")}); destroy their clusters, or move them to another zone first`;
  const users = zones.filter((each) => controller && each.controller === controller.id && each.zone !== zone.id);
  if (users.length === 0) return undefined;
  return `cannot delete the SDN controller ${controller?.id}, because other zones use it (${users.map((each) => each.zone).join(", ")}); keep \`sdn\` until they no longer do`;
}

/**
 * Returns why hosts must not leave the zone; undefined if they can. A host that is offline can always leave, because it
 * might never come back.
 */
export async function leavingHostsProblem(api: Client, zone: SdnObject, hosts: readonly string[]) {
  const vnets = await vnetsIn(api, zone);
  if (vnets.length === 0) return undefined;
  const online = await onlineHosts(api);
  const references = await readReferences(api, bridgesIn, ({ host }) => hosts.includes(host) && online.includes(host));
  const users = [...new Set(vnets.flatMap((vnet) => usersOf(references, vnet)))];
  const subject = `cannot remove ${hosts.join(", ")} from the zone ${zone.id}`;
  if (users.length > 0)
    return `${subject}, because its VNets are used there by ${users.join(", ")}; migrate them to another host first`;
  const unknown = blindSpot(references);
  return unknown && `${subject}, because the guests there are unknown: ${unknown}`;
}

async function vnetsIn(api: Client, zone: SdnObject): Promise<string[]> {
  const all = await api.call<{ vnet: string; zone: string }[]>("GET", "/cluster/sdn/vnets");
  return all.flatMap((each) => (each.zone === zone.id ? each.vnet : []));
}
