/**
 * Finds firewall rules that aren't Orrery's, and that have no effect until the data center's firewall is enabled.
 * Source: github.com/proxmox/pve-firewall, 6.0.4: src/PVE/Firewall.pm (`compile_iptables_filter`: a guest is filtered
 * if its options and a network device enable the firewall, and its default input policy is DROP),
 * src/PVE/API2/Firewall.
 */

import { observe } from "../../../model/observation.ts";
import { hasStatus } from "../../../model/request-error.ts";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { isNodeDescription } from "../../../proxmox/vms/vm-arguments.ts";
import { type ListedGuest, readInventory } from "../../../proxmox/vms/vm-inventory.ts";

type Api = Pick<ProxmoxApi, "call">;
type Settings = Record<string, string | number | undefined>;

export interface DormantRules {
  /** Guests that would be filtered: `nas (100)`. */
  guests: string[];
  /** Other owners of rules that can refuse traffic: `host pve01`. */
  others: string[];
  /** Guests and hosts that cannot be read. */
  unknown: string[];
}

export async function findDormantRules(api: Api): Promise<DormantRules> {
  const [{ hosts, guests }, listed] = await Promise.all([
    readInventory(api),
    observe(() => ifSupported(api.call<{ vnet: string }[]>("GET", "/cluster/sdn/vnets"), [])),
  ]);
  const vnets = listed.isKnown ? listed.value : [];
  const unknown = listed.isKnown ? [] : ["the VNets"];
  const named = async (checks: [name: string, isDormant: Promise<boolean>][]) => {
    const answers = await Promise.all(checks.map(([, isDormant]) => observe(() => isDormant)));
    unknown.push(...checks.flatMap(([name], index) => (answers[index]?.isKnown ? [] : name)));
    return checks.flatMap(([name], index) => (answers[index]?.isKnown && answers[index].value ? name : []));
  };
  const sorted = guests.toSorted((a, b) => a.vmId - b.vmId);
  const filtered = await named(sorted.map((each) => [`${each.name ?? "guest"} (${each.vmId})`, isFiltered(api, each)]));
  // Older versions have no firewall for VNets.
  const ofVnet = (vnet: string) => ifSupported(isEnabled(api, `/cluster/sdn/vnets/${vnet}`), false);
  const others = await named([
    ["the data center", canRefuse(api, "/cluster")],
    ...hosts.map(({ name }): [string, Promise<boolean>] => [`host ${name}`, hostRefuses(api, name)]),
    ...vnets.map(({ vnet }): [string, Promise<boolean>] => [`VNet ${vnet}`, ofVnet(vnet)]),
  ]);
  return { guests: filtered, others, unknown };
}

function ifSupported<T>(request: Promise<T>, none: T): Promise<T> {
  return request.catch((error: Error) => (hasStatus(error, 501) ? none : Promise.reject(error)));
}

async function isFiltered(api: Api, { host, isVm, vmId }: ListedGuest): Promise<boolean> {
  const path = `/nodes/${host}/${isVm ? "qemu" : "lxc"}/${vmId}`;
  if (!(await isEnabled(api, path))) return false;
  const config = await api.call<Settings>("GET", `${path}/config`);
  if (config.template || isNodeDescription(String(config.description ?? ""))) return false;
  return Object.entries(config).some(([key, text]) => /^net\d+$/.test(key) && /(^|,)firewall=1/.test(String(text)));
}

/** Unlike that of a guest, the firewall of a host is enabled by default. */
async function hostRefuses(api: Api, host: string): Promise<boolean> {
  return (await canRefuse(api, `/nodes/${host}`)) && isEnabled(api, `/nodes/${host}`, 1);
}

async function isEnabled(api: Api, path: string, usual = 0): Promise<boolean> {
  return Number((await api.call<Settings>("GET", `${path}/firewall/options`)).enable ?? usual) > 0;
}

/**
 * Returns whether an enabled rule can refuse traffic. Any action but ACCEPT counts, because it can be a security group.
 */
async function canRefuse(api: Api, path: string): Promise<boolean> {
  const rules = await api.call<Settings[]>("GET", `${path}/firewall/rules`);
  return rules.some(({ enable, action }) => Number(enable) > 0 && action !== "ACCEPT");
}
