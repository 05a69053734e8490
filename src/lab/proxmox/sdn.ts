import type { Properties } from "../protocol/properties.ts";
import type { DataCenter } from "./datacenter.ts";
import { ProxmoxError } from "./errors.ts";
import type { SdnObject } from "./state.ts";

/** Names of zones, VNets and controllers are also used for network devices. */
export const sdnId = /^[a-zA-Z][a-zA-Z0-9]{1,7}$/;

const routes: Record<SdnObject["kind"], string> = {
  controller: "/cluster/sdn/controllers",
  zone: "/cluster/sdn/zones",
  vnet: "/cluster/sdn/vnets",
  subnet: "/cluster/sdn/vnets/{vnet}/subnets",
};

/** Parent of each kind. The child's configuration stores the parent's ID under this key. */
const parents: Partial<Record<SdnObject["kind"], SdnObject["kind"]>> = {
  subnet: "vnet",
  vnet: "zone",
  zone: "controller",
};

/** Time to reload the network of a host, in seconds. */
const reloadSeconds = 4;

/** Adds an object to the configuration. It is pending until the configuration is applied. */
export async function createSdn(dataCenter: DataCenter, object: SdnObject): Promise<void> {
  await dataCenter.call(`POST ${routes[object.kind]}`, object.id, () => {
    const { wanted } = dataCenter.state.sdn;
    const key = `${object.kind}/${object.id}`;
    if (wanted[key]) throw new ProxmoxError(500, `sdn ${object.kind} object ID '${object.id}' already defined`);
    validate(dataCenter, object);
    wanted[key] = object;
  });
}

/** Returns the configured object, including pending changes. */
export function readSdn(dataCenter: DataCenter, kind: SdnObject["kind"], id: string): Promise<SdnObject | undefined> {
  return dataCenter.call(`GET ${routes[kind]}/{id}`, id, () => dataCenter.state.sdn.wanted[`${kind}/${id}`]);
}

/** Changes an object. The change is pending until the configuration is applied. */
export async function updateSdn(
  dataCenter: DataCenter,
  kind: SdnObject["kind"],
  id: string,
  config: Properties,
): Promise<void> {
  await dataCenter.call(`PUT ${routes[kind]}/{id}`, id, () => {
    const old = dataCenter.state.sdn.wanted[`${kind}/${id}`];
    if (!old) throw new ProxmoxError(500, `sdn '${id}' does not exist`);
    const object = { ...old, config };
    validate(dataCenter, object);
    dataCenter.state.sdn.wanted[`${kind}/${id}`] = object;
  });
}

/** Deletes an object from the configuration. Objects that depend on it must be deleted first. */
export async function deleteSdn(dataCenter: DataCenter, kind: SdnObject["kind"], id: string): Promise<void> {
  await dataCenter.call(`DELETE ${routes[kind]}/{id}`, id, () => {
    const { wanted } = dataCenter.state.sdn;
    if (!wanted[`${kind}/${id}`]) return;
    const user = Object.values(wanted).find((other) => parents[other.kind] === kind && other.config[kind] === id);
    if (user?.kind === "subnet") throw new ProxmoxError(500, "Can't delete vnet if subnets exists");
    if (user) throw new ProxmoxError(500, `${kind} ${id} is used by ${user.kind} ${user.id}`);
    delete wanted[`${kind}/${id}`];
  });
}

/** Applies all pending changes on all hosts, including those of other users. */
export async function applySdn(dataCenter: DataCenter): Promise<void> {
  await dataCenter.call("PUT /cluster/sdn", "", async () => {
    const hosts = Object.keys(dataCenter.state.hosts);
    const task = {
      host: hosts[0] ?? "",
      type: "reloadnetworkall",
      subject: "",
      seconds: reloadSeconds,
      locks: ["sdn"],
    };
    await dataCenter.runTask(task, () => {
      const { sdn, vms } = dataCenter.state;
      const running = Object.values(vms).filter(({ status }) => status === "running");
      const used = running.flatMap(({ vmId, host, config }) =>
        bridgesOf(config).flatMap((bridge) => (hasBridge(dataCenter, host, bridge) ? { vmId, host, bridge } : [])),
      );
      sdn.applied = structuredClone(sdn.wanted);
      delete sdn.pendingFabrics;
      delete sdn.pendingFilters;
      delete sdn.pendingInterfaces;
      sdn.skipped = Object.fromEntries(
        (sdn.withoutIpv6Route ?? []).map((host) => [host, needingIpv6Route(sdn.applied)]),
      );
      for (const { vmId, host, bridge } of used) {
        if (!hasBridge(dataCenter, host, bridge)) dataCenter.world.record("vm.cut-off", `vm/${vmId}`, { bridge });
      }
      dataCenter.world.record("sdn.applied", "", { objects: Object.keys(sdn.applied).length });
    });
  });
}

/**
 * Returns the errors of VNets on a host without an IPv6 default route. Every host looks it up for a subnet with SNAT.
 * Source: github.com/proxmox/pve-network, src/PVE/Network/SDN/Zones/EvpnPlugin.pm (`generate_sdn_config`).
 */
function needingIpv6Route(applied: Record<string, SdnObject>): Record<string, string> {
  const subnets = Object.values(applied).filter(({ config }) => config.snat && config.cidr?.includes(":"));
  const reason = "command '/sbin/ip route get 2001:4860:4860::8888' failed: exit code 2";
  return Object.fromEntries(
    subnets.map(({ config: { vnet } }) => [
      vnet,
      `zone ${applied[`vnet/${vnet}`]?.config.zone} : vnet ${vnet} : ${reason}`,
    ]),
  );
}

/** Returns whether a bridge exists on the host: a configured one, or an applied VNet. */
export function hasBridge(dataCenter: DataCenter, host: string, bridge: string): boolean {
  if ((dataCenter.state.hosts[host]?.bridges ?? dataCenter.state.bridges).includes(bridge)) return true;
  return isInZone(dataCenter, host, bridge) && !dataCenter.state.sdn.skipped?.[host]?.[bridge];
}

/** Returns whether an applied VNet is in a zone of the host. */
export function isInZone(dataCenter: DataCenter, host: string, vnet: string): boolean {
  const { applied } = dataCenter.state.sdn;
  const zone = applied[`zone/${applied[`vnet/${vnet}`]?.config.zone}`];
  if (!zone) return false;
  const nodes = zone.config.nodes;
  return !Array.isArray(nodes) || nodes.length === 0 || nodes.includes(host);
}

export function bridgesOf({ networkDevices = [] }: Properties): string[] {
  return networkDevices.map(({ bridge }: Properties) => bridge);
}

/**
 * Source: github.com/proxmox/pve-network: src/PVE/Network/SDN/Controllers/EvpnPlugin.pm and Zones/EvpnPlugin.pm
 * (`on_update_hook`, `vnet_update_hook`).
 * @throws ProxmoxError if the object is invalid
 */
function validate(dataCenter: DataCenter, object: SdnObject): void {
  const { wanted } = dataCenter.state.sdn;
  const { config, kind } = object;
  const others = Object.values(wanted).filter((other) => other.kind === kind && other.id !== object.id);
  if (kind === "controller" && others.length > 0) {
    throw new ProxmoxError(500, "only 1 global evpn controller can be defined");
  }
  const parent = parents[kind];
  if (parent && !wanted[`${parent}/${config[parent]}`]) {
    const missing = kind === "subnet" ? `sdn vnet '${config.vnet}'` : `${parent} ${config[parent]}`;
    throw new ProxmoxError(500, `${missing} does not exist`);
  }
  const clashOf = (key: string) => others.find((other) => other.config[key] === config[key])?.id;
  if (kind === "zone") {
    for (const node of [...list(config.nodes), ...list(config.exitNodes)]) dataCenter.host(node);
    const clash = clashOf("vrfVxlan");
    if (clash) throw new ProxmoxError(500, `vrf-vxlan ${config.vrfVxlan} is already declared in ${clash}`);
  }
  if (kind === "vnet") {
    const clash = clashOf("tag");
    if (clash) throw new ProxmoxError(500, `vxlan tag ${config.tag} already exist in vnet ${clash}`);
  }
}

function list(value: unknown): string[] {
  return Array.isArray(value) ? (value as string[]) : [];
}
