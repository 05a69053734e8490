/**
 * The REST API of the SDN. The lab stores its objects in the provider's format.
 * Source: github.com/proxmox/pve-network, 1.3.0: src/PVE/API2/Network/SDN, src/PVE/Network/SDN.pm (`pending_config`).
 */
import { isDeepStrictEqual } from "node:util";
import type { Properties } from "../protocol/properties.ts";
import type { DataCenter } from "./datacenter.ts";
import { ProxmoxError } from "./errors.ts";
import { applySdn, createSdn, deleteSdn, hasBridge, isInZone, readSdn, updateSdn } from "./sdn.ts";
import type { SdnObject } from "./state.ts";

type Parameters = Record<string, string>;

const list = (text: string) => text.split(",");
const flag = (text: string) => text === "1";

/** Parameters that the provider names or types differently. */
const properties: Record<string, [string, (text: string) => unknown]> = {
  "vrf-vxlan": ["vrfVxlan", Number],
  mtu: ["mtu", Number],
  tag: ["tag", Number],
  nodes: ["nodes", list],
  exitnodes: ["exitNodes", list],
  "exitnodes-primary": ["primaryExitNode", String],
  "exitnodes-local-routing": ["exitNodesLocalRouting", flag],
  "rt-import": ["rtImport", String],
  "disable-arp-nd-suppression": ["disableArpNdSuppression", flag],
};

const reloadOf = (host: string) => `UPID:${host}:00000001:00000001:00000001:srvreload:networking:root@pam:`;

/** @param path below `/cluster/sdn` */
export async function respondSdn(dataCenter: DataCenter, method: string, path: string, parameters: Parameters) {
  if (path === "") {
    await applySdn(dataCenter);
    return `UPID:${Object.keys(dataCenter.state.hosts)[0]}:00000001:00000001:00000001:reloadnetworkall::orrery@pve:`;
  }
  if (path === "/fabrics/all") return pendingFabrics(dataCenter);
  if (path === "/prefix-lists") return pendingFilters(dataCenter, "prefix-lists", "id");
  if (path === "/route-maps/entries") return pendingFilters(dataCenter, "route-maps", "route-map-id");
  const [, plural = "", id, subnets, subnet] = path.split("/");
  const kind = plural.slice(0, -1) as SdnObject["kind"];
  const isPending = parameters.pending === "1";
  if (
    method === "GET" &&
    kind === "vnet" &&
    id !== undefined &&
    !isPending &&
    !dataCenter.state.sdn.wanted[`vnet/${id}`]
  ) {
    throw new ProxmoxError(500, `sdn vnet '${id}' does not exist`);
  }
  if (method === "DELETE") return deleteSdn(dataCenter, subnet ? "subnet" : kind, subnet ?? id ?? "");
  if (subnets) return listed(dataCenter, "subnet", isPending).filter(({ vnet }) => vnet === id);
  if (method === "POST") {
    const { [kind]: resourceId = "", type: _, ...values } = parameters;
    return createSdn(dataCenter, { kind, id: resourceId, config: { resourceId, ...stored(values) } });
  }
  if (id === undefined) return listed(dataCenter, kind, isPending);
  const object = await readSdn(dataCenter, kind, id);
  if (!object) throw new ProxmoxError(500, `sdn '${id}' does not exist`);
  if (method === "GET") return returned(object);
  const { delete: deleted = "", ...values } = parameters;
  const config = { ...object.config, ...stored(values) };
  for (const key of list(deleted)) delete config[properties[key]?.[0] ?? key];
  return updateSdn(dataCenter, kind, id, config);
}

/** Returns the status of a zone's VNets on a host, its last reload, or the log of that; undefined for other paths. */
export function readReload(dataCenter: DataCenter, path: string, { typefilter }: Parameters): unknown {
  const [, host = "", rest = ""] = /^\/nodes\/([^/]+)\/(.*)$/.exec(decodeURIComponent(path)) ?? [];
  const { applied, skipped = {} } = dataCenter.state.sdn;
  if (rest === "tasks" && typefilter === "srvreload") return [{ upid: reloadOf(host), endtime: 1, status: "OK" }];
  if (rest === `tasks/${reloadOf(host)}/log`) {
    return [...Object.values(skipped[host] ?? {}), "", "TASK OK"].map((t, index) => ({ n: index + 1, t }));
  }
  const [, zone] = /^sdn\/zones\/([^/]+)\/content$/.exec(rest) ?? [];
  if (zone === undefined) return undefined;
  dataCenter.host(host);
  const statusmsg = "vnet is not generated. Please check the 'reload network' task log.";
  return Object.values(applied)
    .filter(({ kind, id, config }) => kind === "vnet" && config.zone === zone && isInZone(dataCenter, host, id))
    .map(({ id: vnet }) =>
      hasBridge(dataCenter, host, vnet) ? { vnet, status: "available" } : { vnet, status: "error", statusmsg },
    );
}

/** Source: src/PVE/API2/Network/SDN/Fabrics.pm (`list_all`). A new object only has its ID in `pending`. */
function pendingFabrics({ state }: DataCenter): Record<"fabrics" | "nodes", Properties[]> {
  const ids = (state.sdn.pendingFabrics ?? []).map((each) => each.split("_"));
  return {
    fabrics: ids.flatMap(([id, host]) => (host ? [] : { state: "new", pending: { id } })),
    nodes: ids.flatMap(([fabric_id, node_id]) =>
      node_id ? { state: "changed", fabric_id, node_id, pending: {} } : [],
    ),
  };
}

/** Source: src/PVE/API2/Network/SDN/{PrefixLists,RouteMaps}.pm of later versions. */
function pendingFilters({ state: { sdn } }: DataCenter, list: "prefix-lists" | "route-maps", key: string) {
  return (sdn.pendingFilters?.[list] ?? []).map(([id, state]) =>
    state === "new" ? { state, pending: { [key]: id } } : { state, [key]: id, pending: {} },
  );
}

function listed({ state }: DataCenter, kind: SdnObject["kind"], isPending: boolean): Properties[] {
  const { wanted, applied } = state.sdn;
  return Object.entries(isPending ? { ...wanted, ...applied } : wanted)
    .filter(([, object]) => object.kind === kind)
    .map(([key, object]) => {
      if (!isPending || isDeepStrictEqual(wanted[key], applied[key])) return returned(object);
      const next = wanted[key];
      if (applied[key])
        return { ...returned(object), state: next ? "changed" : "deleted", pending: next ? returned(next) : {} };
      return { vnet: object.config.vnet, [kind]: object.id, state: "new", pending: returned(object) };
    });
}

function stored(values: Parameters): Properties {
  return Object.fromEntries(
    Object.entries(values).map(([key, text]) => {
      const [name, parse] = properties[key] ?? [key, String];
      return [name, parse(text)];
    }),
  );
}

function returned({ kind, id, config: { resourceId: _, ...config } }: SdnObject): Properties {
  const values = Object.entries(config).map(([name, value]) => [
    Object.keys(properties).find((key) => properties[key]?.[0] === name) ?? name,
    Array.isArray(value) ? value.toReversed().join() : typeof value === "boolean" ? Number(value) : value,
  ]);
  return { ...Object.fromEntries(values), [kind]: id };
}
