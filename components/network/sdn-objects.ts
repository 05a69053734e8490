/**
 * Creates, changes and deletes a zone or a VNet of Proxmox VE's software-defined network (SDN) through the REST API.
 * Only the values in the settings are written.
 * Source: github.com/proxmox/pve-network, 1.3.0: src/PVE/API2/Network/SDN (Zones.pm, Vnets.pm).
 */
import type { ProxmoxApi } from "../../src/proxmox/api.ts";
import type { Change, ChangePlan } from "./api-resources.ts";

export interface SdnObject {
  kind: "zone" | "vnet";
  id: string;
  /** Parameters of the API. */
  values: Record<string, string | undefined>;
}

type Listed = Record<string, unknown>;

/** The API parameters that distinguish Orrery's zone or VNet from another object with the same name. */
const marks = { zone: ["controller", "vrf-vxlan"], vnet: ["zone", "tag"] };

/**
 * Plans the API requests that turn the `deployed` zone or VNet into the `wanted` one. It refuses to change an object of
 * the same name that Orrery did not create.
 */
export async function planSdnObject(
  api: Pick<ProxmoxApi, "call">,
  wanted: SdnObject | undefined,
  deployed: SdnObject | undefined,
): Promise<ChangePlan> {
  const { kind = "zone" } = wanted ?? deployed ?? {};
  const path = `/cluster/sdn/${kind}s`;
  const all = await api.call<Listed[]>("GET", path);
  const find = (object?: SdnObject) => all.find((each) => object && each[kind] === object.id);
  const name = kind === "zone" ? "zone" : "VNet";

  const changes: Change[] = [];
  const before = deployed?.id === wanted?.id ? deployed : undefined;
  if (deployed && !before && matches(find(deployed), deployed, marks[kind])) {
    changes.push({ text: `- ${name} ${deployed.id}`, apply: () => api.call("DELETE", `${path}/${deployed.id}`) });
  }
  if (!wanted) return { changes };

  const { id } = wanted;
  const values = Object.fromEntries(
    Object.entries(wanted.values).filter((entry): entry is [string, string] => entry[1] !== undefined),
  );
  const found = find(wanted);
  if (!found) {
    const parameters = { [kind]: id, ...(kind === "zone" ? { type: "evpn" } : {}), ...values };
    return { changes: [...changes, { text: `+ ${name} ${id}`, apply: () => api.call("POST", path, parameters) }] };
  }
  // The object is Orrery's if it matches the old or the new settings, because an interrupted run can have written the
  // new ones.
  if (!matches(found, wanted, [...marks[kind], "alias"]) && !(before && matches(found, before, marks[kind]))) {
    const refusal = `the ${name} ${id} already exists with other settings, and Orrery did not create it; delete it in Proxmox VE, or use another name`;
    return { changes: [], refusal };
  }
  const keys = Object.keys({ ...before?.values, ...values }).filter((key) => !matches(found, wanted, [key]));
  const removed = keys.filter((key) => !(key in values));
  const parameters = removed.length > 0 ? { ...values, delete: removed.join() } : values;
  const text = keys.map((key) => `~ ${key} of ${name} ${id}: ${found[key] ?? "unset"} -> ${values[key] ?? "unset"}`);
  if (keys.length > 0)
    changes.push({ text: text.join("\n"), apply: () => api.call("PUT", `${path}/${id}`, parameters) });
  return { changes };
}

/**
 * Returns the objects that exist in Proxmox VE with both their name and their identifying values. All must be of one
 * kind.
 */
export async function existingObjects(api: Pick<ProxmoxApi, "call">, objects: readonly SdnObject[]) {
  const [{ kind } = {}] = objects;
  if (!kind) return [];
  const all = await api.call<Listed[]>("GET", `/cluster/sdn/${kind}s`);
  return objects.filter((object) => all.some((each) => each[kind] === object.id && matches(each, object, marks[kind])));
}

export function listSubnets(api: Pick<ProxmoxApi, "call">, vnet: string): Promise<{ subnet: string; cidr: string }[]> {
  return api.call("GET", `/cluster/sdn/vnets/${vnet}/subnets`);
}

/**
 * Plans the deletion of a subnet, if it is in Orrery's VNet. Pulumi's Proxmox VE provider could delete another VNet's
 * subnet instead, because Proxmox VE finds a subnet by an ID that only has the zone and the range.
 * Source: github.com/proxmox/pve-network, src/PVE/API2/Network/SDN/Subnets.pm (`delete`).
 * @param vnets Orrery's deployed and planned VNets
 */
export async function planSubnetRemoval(
  api: Pick<ProxmoxApi, "call">,
  { vnet, cidr }: Listed,
  vnets: readonly SdnObject[],
): Promise<ChangePlan> {
  const [own] = await existingObjects(
    api,
    vnets.filter(({ id }) => id === vnet),
  );
  const found = own ? (await listSubnets(api, own.id)).filter((each) => each.cidr === cidr) : [];
  const path = `/cluster/sdn/vnets/${vnet}/subnets`;
  return {
    changes: found.map(({ subnet }) => ({
      text: `- subnet ${cidr}`,
      apply: () => api.call("DELETE", `${path}/${subnet}`),
    })),
  };
}

/** Compares the given keys. It sorts comma-separated lists first, because Proxmox VE returns them in any order. */
function matches(found: Listed | undefined, { values }: SdnObject, keys: string[]): boolean {
  const sorted = (value: unknown = "") => String(value).split(",").sort().join();
  return found !== undefined && keys.every((key) => sorted(found[key]) === sorted(values[key]));
}
