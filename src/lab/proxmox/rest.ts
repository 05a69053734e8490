/** The part of Proxmox' REST API that the program calls without its provider. Source: pve.proxmox.com/pve-docs/api-viewer. */
import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { messageOf } from "../../model/message.ts";
import { type LoopbackServer, serveHttp } from "../loopback.ts";
import type { Properties } from "../protocol/properties.ts";
import { privilegesOn } from "./access.ts";
import type { DataCenter } from "./datacenter.ts";
import { printOptions } from "./disk-options.ts";
import { atEndpoint, isDown } from "./endpoints.ts";
import { ProxmoxError, rejected, TaskError } from "./errors.ts";
import { scopeOf } from "./firewall.ts";
import { respondHa } from "./ha.ts";
import { inventory } from "./inventory.ts";
import { respondHosts } from "./rest-hosts.ts";
import { respondNetwork } from "./rest-network.ts";
import type { VmState } from "./state.ts";
import { deleteFile, listFiles } from "./storage.ts";
import type { VirtualMachines } from "./vm.ts";
import { deviceSettings } from "./vm-config.ts";
import { identitySettings } from "./vm-identity.ts";
import { bridgeMtu } from "./vm-network.ts";
import { optionsOf, respondVm, task } from "./vm-rest.ts";
import { respondVolumes, volumeIdOf } from "./volumes.ts";

export async function openRest(dataCenter: DataCenter, vms: VirtualMachines): Promise<LoopbackServer> {
  /** Exit statuses by the ID of their task. */
  const failedTasks = new Map<string, string>();
  const asTask = (error: unknown) => {
    if (!(error instanceof TaskError)) throw error;
    const upid = `${error.upid}:${failedTasks.size}`;
    failedTasks.set(upid, error.exitStatus);
    return upid;
  };
  return serveHttp(async (request, response) => {
    try {
      const [, upid = ""] = /\/tasks\/([^/]+)\/status$/.exec(request.url ?? "") ?? [];
      const exitstatus = failedTasks.get(decodeURIComponent(upid));
      const data = exitstatus
        ? { status: "stopped", exitstatus }
        : await atEndpoint(dataCenter.state, request.headers.host, () => respond(dataCenter, vms, request)).catch(
            asTask,
          );
      const [, host = ""] = /\/nodes\/([^/]+)\/network(\?|$)/.exec(request.url ?? "") ?? [];
      response.writeHead(200).end(JSON.stringify({ data, changes: dataCenter.state.sdn.pendingInterfaces?.[host] }));
    } catch (error) {
      const { status, reason, errors } =
        error instanceof ProxmoxError ? error : new ProxmoxError(500, messageOf(error));
      const body = JSON.stringify({ data: null, message: `${reason}\n`, errors });
      response.writeHead(status, reason.replace(/\s+/g, " ")).end(body);
    }
  });
}

async function respond(dataCenter: DataCenter, vms: VirtualMachines, request: IncomingMessage): Promise<unknown> {
  const { method, url = "", headers } = request;
  if (!isDown(dataCenter.state) && headers.authorization !== `PVEAPIToken=${dataCenter.visible.apiToken}`) {
    throw new ProxmoxError(401, "Authentication failed!");
  }
  const { pathname, searchParams } = new URL(url, "http://lab");
  const [, wrongId] = /^\/api2\/json\/nodes\/[^/]+\/qemu\/([^/\d][^/]*)/.exec(pathname) ?? [];
  if (wrongId) throw rejected({ vmid: `type check ('integer') failed - got '${wrongId}'` });
  const ofHosts = await respondHosts(vms, request);
  if (ofHosts !== undefined) return ofHosts;
  const listed = method === "GET" ? inventory(dataCenter.visible, pathname, searchParams) : undefined;
  if (listed !== undefined) return listed;
  const ofVolumes = method === "GET" ? respondVolumes(dataCenter.state, pathname, searchParams) : undefined;
  if (ofVolumes !== undefined) return ofVolumes;
  const [, ha] = pathname.split("/cluster/ha/");
  if (ha) return respondHa(dataCenter.state, method, ha, await text(request));
  const network = await respondNetwork(dataCenter, request);
  if (network !== undefined) return network;
  if (/^\/api2\/json\/nodes\/[^/]+\/network$/.test(pathname)) {
    const { bridges = dataCenter.state.bridges } = dataCenter.state.hosts[pathname.split("/").at(-2) ?? ""] ?? {};
    return bridges.map((iface) => ({ iface, type: "bridge", active: 1, mtu: bridgeMtu }));
  }
  const [, reader, storage] = /^\/api2\/json\/nodes\/([^/]+)\/storage\/([^/]+)\/content$/.exec(pathname) ?? [];
  if (method === "GET" && reader && storage) return listFiles(dataCenter, reader, storage);
  const [, holder, volume] = /^\/api2\/json\/nodes\/([^/]+)\/storage\/[^/]+\/content\/(.+)$/.exec(pathname) ?? [];
  if (method === "DELETE" && holder && volume) {
    await deleteFile(dataCenter, holder, decodeURIComponent(volume));
    return upidOf(holder, 0);
  }
  const [, host = "", id = "", rest = ""] = /^\/api2\/json\/nodes\/([^/]+)\/qemu\/(\d+)(.*)$/.exec(pathname) ?? [];
  if (/\/tasks\/[^/]+\/status$/.test(pathname)) return { status: "stopped", exitstatus: "OK" };
  const [, place] = /^\/api2\/json\/nodes\/([^/]+)\/qemu$/.exec(pathname) ?? [];
  if (method === "POST" && place) {
    const { vmid, name, description, pool: poolId } = Object.fromEntries(new URLSearchParams(await text(request)));
    await vms.create(Number(vmid), place, {
      name,
      ...(description ? { description } : {}),
      ...(poolId ? { poolId } : {}),
    });
    return upidOf(place, Number(vmid));
  }
  const vmId = Number(id);
  if (dataCenter.visible.vms[vmId]?.host !== host) {
    throw new ProxmoxError(500, `Configuration file 'nodes/${host}/qemu-server/${id}.conf' does not exist`);
  }
  const vm = dataCenter.state.vms[vmId] as VmState;
  const needed =
    rest === "/migrate" ? "VM.Migrate" : method === "POST" && rest.startsWith("/status/") && "VM.PowerMgmt";
  if (needed && !privilegesOn(dataCenter.state, `/vms/${vmId}`).includes(needed)) {
    throw new ProxmoxError(403, `Permission check failed (/vms/${vmId}, ${needed})`);
  }
  const answer = await respondVm(vms, vm, `${method} ${rest}`, async () => new URLSearchParams(await text(request)));
  if (answer !== undefined) return answer === task ? upidOf(host, vmId) : answer;
  if (method === "PUT" && rest === "/firewall/options") {
    const { enable, policy_in: inputPolicy } = Object.fromEntries(new URLSearchParams(await text(request)));
    const scope = scopeOf(dataCenter, `vm/${vmId}`);
    scope.options = { ...scope.options, enabled: enable === "1", ...(inputPolicy && { inputPolicy }) };
    return null;
  }
  if (method === "GET" && rest === "/config") {
    const { faults, clock } = dataCenter.world;
    await faults.before({ provider: "proxmox-api", operation: "GET /config", token: "", subject: `vm/${vmId}` }, clock);
    return { ...optionsOf(vm), ...identitySettings(vm), ...configFile(vm) };
  }
  if (method === "GET" && rest === "/status/current") return { status: await vms.status(vmId), ...vms.counters(vmId) };
  if (method === "POST" && rest === "/config") await vms.setDisk(vmId, new URLSearchParams(await text(request)));
  else if (method === "POST" && rest === "/status/stop") await vms.stop(vmId);
  else if (method === "POST" && rest === "/status/start") await vms.start(vmId);
  else if (method === "DELETE" && rest === "")
    await vms.destroy(vmId, searchParams.get("destroy-unreferenced-disks") === "1");
  else throw new ProxmoxError(501, `Method '${method} ${pathname}' not implemented`);
  return upidOf(host, vmId);
}

/** Returns disks, network devices and sizes. Source: pve.proxmox.com/pve-docs/qm.conf.5.html. */
function configFile(vm: VmState) {
  const { volumes, config, plugged } = vm;
  const { cpu, memory, cdrom, initialization, bootOrders = [], networkDevices = [] } = config;
  const disks = Object.entries(volumes).map(([name, { sizeGiB }]) => {
    if (name.startsWith("unused")) return [name, volumeIdOf(vm, name)];
    const disk = config.disks?.find((each: Properties) => each.interface === name) ?? {};
    const options =
      initialization && name === (initialization.interface || "ide2") ? ["media=cdrom"] : printOptions(disk);
    return [name, [volumeIdOf(vm, name), ...[...options, `size=${sizeGiB}G`].sort()].join()];
  });
  const networks = networkDevices.map(({ macAddress, bridge, vlanId, firewall }: Properties, index: number) => [
    `net${index}`,
    `virtio=${macAddress},bridge=${bridge}${vlanId ? `,tag=${vlanId}` : ""}${firewall ? ",firewall=1" : ""}`,
  ]);
  const sizes = { cores: cpu?.cores, sockets: cpu?.sockets, memory: memory && String(memory.dedicated) };
  if (cdrom) disks.push([cdrom.interface, `${cdrom.fileId},media=cdrom`]);
  const tuning = {
    balloon: memory?.floating,
    numa: cpu?.numa ? 1 : undefined,
    cpulimit: cpu?.limit,
    vcpus: cpu?.hotplugged,
  };
  return {
    ...sizes,
    ...tuning,
    ...deviceSettings(config),
    ...plugged,
    boot: `order=${bootOrders.join(";")}`,
    ...Object.fromEntries([...disks, ...networks]),
  };
}

/** The lab's tasks have ended when its functions return. */
function upidOf(host: string, vmId: number): string {
  return `UPID:${host}:00000001:00000001:00000001:task:${vmId}:orrery@pve:`;
}
