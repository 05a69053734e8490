/** A host that keeps its users, roles, pools, VMs and files, and that already runs a site. It refuses what Proxmox VE refuses. */
import { createServer } from "node:https";
import { text } from "node:stream/consumers";
import { listenOnLoopback } from "../../../../src/lab/loopback.ts";
import { fakeHost } from "../../cli/init/fake-host.ts";
import { certificate, key } from "../../proxmox/test-certificate.ts";

export const password = "correct horse";
export const tokenSecret = "5e2f7a90-1111-2222-3333-c0ffee000001";

interface Vm {
  description: string;
  scsi0: string;
  status: string;
}

export async function spareHost() {
  const { replies, privileges, close: closeUnused } = await fakeHost("pve");
  closeUnused();
  const state = {
    users: ["root@pam", "orrery@pve"],
    tokens: ["orrery@pve!pulumi"],
    // A role from an older release, which `init --create-token` would extend.
    roles: { OrreryVMs: "VM.Allocate" } as Record<string, string>,
    acl: [
      { path: "/pool/orrery", ugid: "orrery@pve", roleid: "OrreryVMs" },
      { path: "/vms/104011", ugid: "root@pam", roleid: "PVEAuditor" },
    ],
    pools: ["orrery"],
    vms: {
      102011: { description: "control plane of cluster luna", scsi0: "local-lvm:vm-102011-disk-0", status: "running" },
    } as Record<number, Vm>,
    volumes: [
      "local:iso/talos-v1.14.1-ce4c-nocloud-amd64.iso",
      "local-lvm:vm-102011-disk-0",
      "local-lvm:vm-103011-disk-0",
    ],
    tasks: [{ upid: "UPID:pve:1:1:1:download:other.iso:orrery@pve!pulumi:", type: "download" }],
  };
  const host = { state, privileges, failing: undefined as RegExp | undefined, losesDisks: false, ticketKey: 0 };
  const remove = <T>(list: T[], isGone: (each: T) => boolean) =>
    void list.splice(0, list.length, ...list.filter((each) => !isGone(each)));
  const task = "UPID:pve:2:2:2:task::root@pam:";

  type Route = (values: Record<string, string>, ...parts: string[]) => unknown;
  const routes: Record<string, Route> = {
    "GET /access/permissions": ({ path, userid }) => ({
      [path]: Object.fromEntries(userid ? [] : host.privileges.map((name) => [name, 1])),
    }),
    "GET /access/users": () => state.users.map((userid) => ({ userid })),
    "POST /access/users": ({ userid }) => state.users.push(userid),
    "DELETE /access/users/*": (_, user) => {
      remove(state.users, (each) => each === user);
      remove(state.acl, ({ ugid }) => ugid === user);
    },
    "GET /access/users/*/token": (_, user) => {
      if (!state.users.includes(user)) throw new Error(`no such user ('${user}')`);
      return state.tokens.filter((each) => each.startsWith(user)).map((each) => ({ tokenid: each.split("!")[1] }));
    },
    "POST /access/users/*/token/*": (_, user, name) => state.tokens.push(`${user}!${name}`) && { value: tokenSecret },
    "DELETE /access/users/*/token/*": (_, user, name) => remove(state.tokens, (each) => each === `${user}!${name}`),
    "GET /access/roles": () => Object.keys(state.roles).map((roleid) => ({ roleid })),
    "POST /access/roles": ({ roleid }) => Object.assign(state.roles, { [roleid]: "" }),
    "PUT /access/roles/*": ({ privs }, role) => Object.assign(state.roles, { [role]: privs }),
    "DELETE /access/roles/*": (_, role) => delete state.roles[role],
    "GET /access/acl": () => state.acl,
    "PUT /access/acl": ({ path, users, roles }) => {
      for (const roleid of roles.split(",")) {
        if (!(roleid in state.roles) && !roleid.startsWith("PVE")) throw new Error(`role '${roleid}' does not exist`);
        state.acl.push({ path, ugid: users, roleid });
      }
    },
    "GET /pools": () => state.pools.map((poolid) => ({ poolid })),
    "POST /pools": ({ poolid }) => state.pools.push(poolid),
    "DELETE /pools/*": (_, pool) => remove(state.pools, (each) => each === pool),
    "GET /cluster/backup": () => [{ vmid: "100,105021" }],
    "GET /cluster/resources": () => Object.keys(state.vms).map((id) => ({ vmid: +id, node: "pve", type: "qemu" })),
    "GET /nodes/pve/qemu/*/config": (_, id) => state.vms[id],
    "GET /nodes/pve/qemu/*/status/current": (_, id) => state.vms[id],
    "POST /nodes/pve/qemu/*/status/stop": (_, id) => Object.assign(state.vms[id], { status: "stopped" }) && task,
    "POST /nodes/pve/qemu/*/move_disk": ({ disk, storage, delete: deletes }, id) => {
      const source = state.vms[id][disk];
      state.vms[id][disk] = source.replace(/^[^:]+/, storage);
      state.volumes.push(state.vms[id][disk]);
      remove(state.volumes, (each) => each === source && deletes === "1");
      return task;
    },
    "DELETE /nodes/pve/qemu/*": (_, id) => {
      if (state.vms[id].status === "running") throw new Error(`VM ${id} is running - destroy failed`);
      if (!host.losesDisks) remove(state.volumes, (each) => each === state.vms[id].scsi0);
      return delete state.vms[id] && task;
    },
    "GET /nodes/pve/storage/*/content": ({ content, vmid }, storage) =>
      state.volumes
        .filter((each) => each.startsWith(`${storage}:${content === "iso" ? "iso/" : `vm-${vmid ?? ""}`}`))
        .map((volid) => ({ volid, vmid: Number(/vm-(\d+)/.exec(volid)?.[1]) })),
    "DELETE /nodes/pve/storage/*/content/*": (_, __, id) => remove(state.volumes, (each) => each === id) ?? task,
    "GET /nodes/pve/tasks": () => state.tasks,
    "GET /nodes/pve/tasks/*/status": () => ({ status: "stopped", exitstatus: "OK" }),
    "DELETE /nodes/pve/tasks/*": (_, id) => remove(state.tasks, ({ upid }) => upid === id),
  };

  function respond(method: string, path: string, values: Record<string, string>): unknown {
    if (host.failing?.test(`${method} ${path}`)) throw new Error("got timeout");
    for (const [route, answer] of Object.entries(routes)) {
      const match = new RegExp(`^${route.replaceAll("*", "([^/]+)")}$`).exec(`${method} ${path}`);
      if (match) return answer(values, ...match.slice(1).map(decodeURIComponent));
    }
    if (method === "GET" && path in replies) return replies[path];
    throw new Error(`Method '${method} ${path}' not implemented`);
  }

  const server = createServer({ cert: certificate, key }, async (request, response) => {
    const { pathname, searchParams } = new URL(request.url.replace("/api2/json", ""), "https://host");
    const values = Object.fromEntries([...searchParams, ...new URLSearchParams(await text(request))]);
    const { cookie, authorization } = request.headers;
    const send = (data: unknown = null) => void response.end(JSON.stringify({ data }));
    if (pathname === "/access/ticket" && values.password === password) {
      return send({ ticket: `t${host.ticketKey}`, CSRFPreventionToken: "c" });
    }
    const hasToken = state.tokens.some((token) => authorization === `PVEAPIToken=${token}=${tokenSecret}`);
    if (cookie !== `PVEAuthCookie=t${host.ticketKey}` && !hasToken) return void response.writeHead(401).end();
    try {
      send(respond(request.method, pathname, values));
    } catch (error) {
      response.writeHead(500, error.message).end();
    }
  });
  const { url, close } = await listenOnLoopback(server);
  return Object.assign(host, { url: url.replace("http:", "https:"), close });
}
