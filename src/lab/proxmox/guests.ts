import type { ProviderFunction } from "../protocol/provider.ts";
import { checkInputs, unsupported } from "../schema/check-inputs.ts";
import type { DataCenter } from "./datacenter.ts";

export function guestFunctions(dataCenter: DataCenter): Record<string, ProviderFunction> {
  const { state } = dataCenter;
  const vms = () =>
    Object.values(state.vms).map(({ vmId, host, status, config }) => ({
      nodeName: host,
      vmId,
      name: String(config.name ?? ""),
      status,
      tags: Array.isArray(config.tags) ? config.tags.map(String).sort() : [],
      template: config.template === true,
    }));
  const containers = () =>
    Object.entries(state.containers ?? {}).map(([vmId, { host, name }]) => {
      return { nodeName: host, vmId: Number(vmId), name, status: "running", tags: [], template: false };
    });
  const hosts: ProviderFunction = async () => {
    const names = await dataCenter.call("GET /nodes", "", () => Object.keys(dataCenter.visible.hosts).sort());
    return { result: { id: "nodes", names, onlines: names.map((name) => !state.offlineHosts?.includes(name)) } };
  };
  return Object.fromEntries([
    ["proxmoxve:index/getNodesLegacy:getNodesLegacy", hosts],
    lister(dataCenter, "getVmsLegacy", "qemu", "vms", vms),
    lister(dataCenter, "getContainersLegacy", "lxc", "containers", containers),
  ]);
}

/** The provider queries one host at a time, and skips those that are offline. The lab does not support filters. */
function lister(
  dataCenter: DataCenter,
  name: string,
  kind: "qemu" | "lxc",
  result: string,
  guests: () => { nodeName: string; vmId: number }[],
): [string, ProviderFunction] {
  const token = `proxmoxve:index/${name}:${name}`;
  const list: ProviderFunction = async (args) => {
    const failures = [...checkInputs(token, args), ...unsupported(args, ["filters", "nodeName", "tags"])];
    if (failures.length > 0) return { failures };
    const hosts = await dataCenter.call("GET /nodes", "", () => Object.keys(dataCenter.visible.hosts).sort());
    const found: object[] = [];
    for (const host of hosts.filter((name) => !dataCenter.state.offlineHosts?.includes(name))) {
      const all = await dataCenter.call(`GET /nodes/{node}/${kind}`, host, guests);
      found.push(...all.filter(({ nodeName }) => nodeName === host).sort((a, b) => a.vmId - b.vmId));
    }
    return { result: { ...args, id: `${kind}-list`, [result]: found } };
  };
  return [token, list];
}
