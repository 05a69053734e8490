/**
 * Finds other users' pending changes to the software-defined network (SDN) of Proxmox VE, which Orrery would commit too
 * by applying the SDN. Applying also replaces `/etc/network/interfaces` of every host with the pending file. Edits to
 * `/etc/frr/frr.conf.local` take effect too, but are not detected.
 * Sources: github.com/proxmox/pve-network, 1.3.0: src/PVE/Network/SDN.pm (`commit_config`, `pending_config`) and
 * src/PVE/API2/Network/SDN/Fabrics.pm; from later versions, PrefixLists.pm and RouteMaps.pm in that folder;
 * pve-manager, 9.2.11: PVE/API2/Network.pm (`index`, `reload_network_config`) and www/manager6/sdn/RouteMapPanel.js.
 */

import { errorBehind, observe } from "../../src/model/observation.ts";
import { hasStatus } from "../../src/model/request-error.ts";
import type { ProxmoxApi } from "../../src/proxmox/api.ts";
import { isSilence } from "../../src/proxmox/connection.ts";

type Api = Pick<ProxmoxApi, "call" | "reply">;

/** A new object only has its values in `pending`. */
type Listed<Key extends string> = Partial<Record<Key | "state", string>> & { pending?: Partial<Record<Key, string>> };
type Kind = "controller" | "zone" | "vnet" | "subnet";

/**
 * Returns why the SDN must not be applied; undefined if it can.
 * @param own names of the program's zone and controller. All VNets in the zone count as its own
 */
export async function foreignChanges(api: Api, own: readonly string[]): Promise<string | undefined> {
  const [objects, fabrics, filters, hosts] = await Promise.all([
    changedObjects(api, own),
    changedFabrics(api),
    changedFilters(api),
    changedHosts(api),
  ]);
  const pending = [...objects, ...fabrics, ...filters, ...hosts.map((host) => `interfaces of ${host}`)];
  if (pending.length === 0) return undefined;
  const places = [
    ...(pending.length > hosts.length ? ["Datacenter > SDN"] : []),
    ...hosts.map((host) => `${host} > System > Network`),
  ];
  return `applying the SDN would also apply pending changes that Orrery did not make (${pending.join(", ")}); apply or revert them in ${places.join(" and in ")}, then run the command again`;
}

export async function onlineHosts(api: Pick<Api, "call">): Promise<string[]> {
  const hosts = await api.call<{ node: string; status: string }[]>("GET", "/nodes");
  return hosts.flatMap(({ node, status }) => (status === "offline" ? [] : node)).sort();
}

async function changedObjects(api: Api, own: readonly string[]): Promise<string[]> {
  const list = (path: string) => api.call<Listed<Kind>[]>("GET", `/cluster/sdn/${path}?pending=1`);
  const [controllers, zones, all] = await Promise.all([list("controllers"), list("zones"), list("vnets")]);
  const vnets = all.filter(({ zone, pending }) => !own.includes(zone ?? pending?.zone ?? ""));
  const subnets = await Promise.all(vnets.flatMap(({ vnet, state }) => (state ? [] : list(`vnets/${vnet}/subnets`))));
  const names = (objects: Listed<Kind>[], kind: Kind) =>
    objects.filter((each) => each.state && !own.includes(each[kind] ?? "")).map((each) => `${kind} ${each[kind]}`);
  return [
    ...names(controllers, "controller"),
    ...names(zones, "zone"),
    ...names(vnets, "vnet"),
    ...names(subnets.flat(), "subnet"),
  ];
}

async function changedFabrics(api: Api): Promise<string[]> {
  type All = Partial<Record<"fabrics" | "nodes", Listed<"id" | "fabric_id">[]>>;
  const { fabrics = [], nodes = [] } = await listIfKnown<All>(api, "fabrics/all", {});
  const changed = [...fabrics, ...nodes].filter(({ state }) => state).map((each) => ({ ...each.pending, ...each }));
  return [...new Set(changed.map(({ id, fabric_id }) => `fabric ${fabric_id ?? id}`))].sort();
}

async function changedFilters(api: Api): Promise<string[]> {
  const changed = async <Key extends string>(kind: string, path: string, key: Key) => {
    const all = await listIfKnown<Listed<Key>[]>(api, path, []);
    return all.filter(({ state }) => state).map((each) => `${kind} ${each[key] ?? each.pending?.[key]}`);
  };
  const names = await Promise.all([
    changed("prefix list", "prefix-lists", "id"),
    changed("route map", "route-maps/entries", "route-map-id"),
  ]);
  return [...new Set(names.flat())].sort();
}

/** @param none result if this version of Proxmox VE does not have such objects */
function listIfKnown<T>(api: Api, path: string, none: T): Promise<T> {
  return api.call<T>("GET", `/cluster/sdn/${path}?pending=1`).catch((error: Error) => {
    if (hasStatus(error, 501)) return none;
    throw error;
  });
}

/**
 * Returns the hosts with pending changes to their interfaces. Skips hosts that do not answer, because the reload does
 * not reach them either.
 */
async function changedHosts(api: Api): Promise<string[]> {
  const hosts = await onlineHosts(api);
  const replies = await Promise.all(hosts.map((host) => observe(() => api.reply("GET", `/nodes/${host}/network`))));
  for (const reply of replies) if (!reply.isKnown && !isSilence(reply.cause)) throw errorBehind(reply);
  return hosts.filter((_, index) => replies[index]?.isKnown && replies[index].value.changes);
}
