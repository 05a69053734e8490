/**
 * The part of Proxmox VE's API that Cluster API's provider calls, for a machine without Proxmox VE. It has one host, checks
 * no privilege, and finishes each task immediately.
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: pkg/proxmox/goproxmox/api_client.go.
 */
import { randomBytes, randomUUID } from "node:crypto";
import { text } from "node:stream/consumers";
import { serveHttp } from "../../../../lab/loopback.ts";
import { ProxmoxError, rejected } from "../../../../lab/proxmox/errors.ts";
import { Client, type Open } from "../../proxmox/support/client.ts";
import type { Target } from "../../proxmox/support/target.ts";

export const standInToken = "capmox@pve!capi=stand-in-secret";

const node = "pve01";
const storage = { name: "local", shared: true };
const upid = `UPID:${node}:00000001:00000001:00000001:task:1:capmox@pve:`;

type Vms = Map<number, { status: string; config: Open }>;

export async function serveProxmox(): Promise<Target> {
  const vms: Vms = new Map();
  const { url } = await serveHttp(async (request, response) => {
    const { pathname, search } = new URL(`${request.url}`, "http://host");
    const body = await text(request);
    const values = body.startsWith("{") ? JSON.parse(body) : Object.fromEntries(new URLSearchParams(search || body));
    try {
      const path = pathname.replace("/api2/json", "").replace(`/nodes/${node}`, "");
      response.end(JSON.stringify({ data: respond(vms, `${request.method} ${path}`, values) }));
    } catch (error) {
      if (!(error instanceof ProxmoxError)) throw error;
      response.writeHead(error.status, error.reason).end(JSON.stringify({ data: null, errors: error.errors }));
    }
  });
  return {
    ...{ api: new Client(url, standInToken), hosts: [node], pool: "orrery", bridge: "vmbr0", factory: "" },
    ...{ id: 250, firstVmId: 250_000, lastVmId: 250_999, imageStorage: storage, diskStorage: storage },
  };
}

function respond(vms: Vms, call: string, values: Open): unknown {
  const listed = [...vms].map(([vmid, { status, config }]) => {
    const { name, tags, template } = config;
    return { type: "qemu", node, vmid, name, tags, template, status, qmpstatus: status };
  });
  const [, id] = /\/qemu\/(\d+)/.exec(call) ?? [];
  if (id && vms.has(Number(id)) && call.endsWith("/current")) return listed.find(({ vmid }) => vmid === Number(id));
  if (id) return respondForVm(vms, Number(id), call.replace(`/qemu/${id}`, "vm"), values);
  if (call.startsWith("GET /tasks/")) return { upid, node, status: "stopped", exitstatus: "OK" };
  if (call.includes(" /storage/")) return call.startsWith("GET") ? {} : upid;
  switch (call) {
    case "GET /version":
      return { release: "9.2" };
    case "GET /status":
      return { memory: { total: 2 ** 36 } };
    case "GET /storage":
      return [{ storage: storage.name, enabled: 1, content: "iso,images" }];
    case "GET /cluster/status":
    case "GET /lxc":
      return [];
    case "GET /cluster/resources":
    case "GET /qemu":
      return listed;
    case "GET /cluster/nextid":
      if (vms.has(Number(values.vmid))) throw rejected({ vmid: `VM ${values.vmid} already exists` });
      return values.vmid;
    case "POST /qemu":
      vms.set(Number(values.vmid), { status: "stopped", config: { ...values, template: 1 } });
      return upid;
    default:
      throw new ProxmoxError(501, `Method '${call}' not implemented`);
  }
}

function respondForVm(vms: Vms, id: number, call: string, values: Open): unknown {
  const vm = vms.get(id);
  if (!vm) throw new ProxmoxError(500, `Configuration file 'nodes/${node}/qemu-server/${id}.conf' does not exist`);
  if (call === "GET vm/config") return vm.config;
  if (call === "POST vm/clone") {
    const config = { ...vm.config, name: values.name, template: undefined, smbios1: `uuid=${randomUUID()}` };
    vms.set(values.newid, { status: "stopped", config });
  } else if (call === "POST vm/config") {
    const address = `BC:24:11${randomBytes(3).toString("hex").toUpperCase().replace(/../g, ":$&")}`;
    Object.assign(vm.config, values, values.net0 && { net0: values.net0.replace(/^virtio,/, `virtio=${address},`) });
  } else if (call === "POST vm/status/start") vm.status = "running";
  else if (call === "POST vm/status/stop") vm.status = "stopped";
  else if (call === "DELETE vm") vms.delete(id);
  else if (call !== "PUT vm/resize") throw new ProxmoxError(501, `Method '${call}' not implemented`);
  return upid;
}
