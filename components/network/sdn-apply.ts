/**
 * Checks that every host has the bridge of a VNet after the software-defined network (SDN) of Proxmox VE was applied.
 * An apply succeeds as soon as it has started a reload on each host. A host that cannot configure a VNet skips it, and
 * only logs the reason.
 * Source: github.com/proxmox/pve-network, 1.3.0: src/PVE/API2/Network/SDN.pm (`reload`), src/PVE/Network/SDN/Zones.pm
 * (`generate_etc_network_config`, `status`).
 */

import { errorBehind, observe, optionalDetail } from "../../src/model/observation.ts";
import type { ProxmoxApi } from "../../src/proxmox/api.ts";
import { waitUntil } from "../../src/util/wait.ts";
import type { ChangePlan } from "./api-resources.ts";
import { foreignChanges, onlineHosts } from "./sdn-pending.ts";

type Api = Pick<ProxmoxApi, "call" | "reply" | "run">;

export interface Bridge {
  zone: string;
  vnet: string;
  /** Changes with the VNet and its subnets. */
  hash: string;
}

const reloadSeconds = 120;

/**
 * Plans the check that every host has the bridge of a VNet. If a host lacks it, the check applies the SDN again.
 * @param own names of Orrery's zone and controller. Pending changes to other objects block that second apply
 */
export async function planBridge(
  api: Api,
  own: readonly string[],
  wanted: Bridge,
  deployed: Bridge | undefined,
): Promise<ChangePlan> {
  const apply = () => requireBridge(api, own, wanted);
  if (deployed?.hash !== wanted.hash) {
    return { changes: [{ text: `check that every host has the bridge ${wanted.vnet}`, apply }] };
  }
  const hosts = await hostsWithout(api, wanted);
  const text = `apply the SDN again, because the bridge ${wanted.vnet} is missing on ${hosts.join(", ")}`;
  return { changes: hosts.length > 0 ? [{ text, apply }] : [] };
}

async function requireBridge(api: Api, own: readonly string[], bridge: Bridge): Promise<void> {
  if ((await afterReloads(api, bridge)).length === 0) return;
  const refusal = await foreignChanges(api, own);
  if (refusal !== undefined) throw new Error(refusal);
  await api.run("PUT", "/cluster/sdn");
  const hosts = await afterReloads(api, bridge);
  if (hosts.length === 0) return;
  const log = (await Promise.all(hosts.map((host) => reloadLog(api, host)))).flat();
  // With SNAT, every host looks up its route to a public address of the subnet's family. If that lookup is in the log,
  // a default route is missing.
  const family = /ip route get (\S+)/.exec(log.join("\n"))?.[1]?.includes(":");
  const [missing, other] = family ? ["IPv6", "ipv4"] : ["IPv4", "ipv6"];
  const hint =
    family === undefined
      ? "fix the cause"
      : `SNAT needs an ${missing} default route on every host: add one, or set \`snat: ${other}\``;
  throw new Error(
    [
      `the SDN was applied, but the bridge ${bridge.vnet} is missing on ${hosts.join(", ")}; ${hint}, then run \`up\` again`,
      ...log,
    ].join("\n  "),
  );
}

/** Returns the hosts without the bridge, once their reloads have ended. */
async function afterReloads(api: Api, bridge: Bridge): Promise<string[]> {
  const hosts = await onlineHosts(api);
  await waitUntil(async () => {
    const reloads = await Promise.all(hosts.map((host) => lastReload(api, host)));
    return reloads.flatMap((reload) => (reload && reload.endtime === undefined ? reload.upid : []));
  }, reloadSeconds);
  return hostsWithout(api, bridge);
}

async function hostsWithout(api: Api, { zone, vnet }: Bridge): Promise<string[]> {
  type Content = { vnet: string; status?: string; statusmsg?: string }[];
  const read = async (host: string) => {
    const content = await api.call<Content>("GET", `/nodes/${host}/sdn/zones/${zone}/content`);
    return { host, found: content.find((each) => each.vnet === vnet) };
  };
  const answers = await Promise.all((await onlineHosts(api)).map((host) => observe(() => read(host))));
  // Ignore hosts that do not answer, unless none does. A host that has just failed must not prevent changes on the
  // others.
  const hosts = answers.flatMap((answer) => (answer.isKnown ? answer.value : []));
  const [first] = answers;
  if (hosts.length === 0 && first?.isKnown === false) throw errorBehind(first);
  // A host that does not list the VNet is outside the zone, unless no host lists it. Errors other than "not generated"
  // are ignored, because they describe a bridge that exists.
  const isApplied = hosts.some(({ found }) => found);
  return hosts
    .filter(({ found }) => !isApplied || found?.status === "pending" || /not generated/.test(found?.statusmsg ?? ""))
    .map(({ host }) => host);
}

/**
 * Returns a host's latest reload task. Returns undefined if the tasks cannot be read. That only ends the wait, because
 * the bridges are checked anyway.
 */
async function lastReload(api: Api, host: string) {
  const path = `/nodes/${host}/tasks?typefilter=srvreload&source=all&limit=1`;
  const tasks = await observe(() => api.call<{ upid: string; endtime?: number }[]>("GET", path));
  return tasks.isKnown ? tasks.value[0] : undefined;
}

async function reloadLog(api: Api, host: string): Promise<string[]> {
  const task = await lastReload(api, host);
  const path = task && `/nodes/${host}/tasks/${encodeURIComponent(task.upid)}/log`;
  const lines = path ? ((await optionalDetail(api.call<{ t: string }[]>("GET", path))) ?? []) : [];
  return lines.flatMap(({ t }) => (t.trim() === "" || t === "TASK OK" ? [] : `${host}: ${t}`));
}
