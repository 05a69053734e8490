/** An endpoint with the replies of Proxmox VE 9.2 that `init` reads, without their other fields. */
import { X509Certificate } from "node:crypto";
import { createServer } from "node:https";
import { text } from "node:stream/consumers";
import { rolePrivileges } from "../../../../src/cli/doctor/roles.ts";
import { listenOnLoopback } from "../../../../src/lab/loopback.ts";
import { certificate, key } from "../../proxmox/test-certificate.ts";

export const fingerprint = new X509Certificate(certificate).fingerprint256;
export const token = "root@pam!setup=right";

const administration = ["Permissions.Modify", "Pool.Allocate", "Realm.AllocateUser", "User.Modify"];
const gib = 2 ** 30;

export async function fakeHost(node: string, { bridge = "vmbr0", disks = "local-lvm", cidr = "192.0.2.2/24" } = {}) {
  const storage = { enabled: 1, active: 1, shared: 0 };
  const replies: Record<string, unknown> = {
    "/version": { version: "9.2.11" },
    "/nodes": [{ node, status: "online", maxcpu: 8, maxmem: 32 * gib, mem: 2 * gib }],
    "/nodes/localhost/certificates/info": [{ pem: certificate }],
    [`/nodes/${node}/network`]: [
      { iface: "eno1", type: "eth", active: 1 },
      { iface: bridge, type: "bridge", active: 1, bridge_ports: "eno1", cidr, gateway: cidr.replace(/\d+\/24/, "254") },
    ],
    [`/nodes/${node}/storage`]: [
      { ...storage, storage: "local", content: "iso,backup,vztmpl", avail: 80 * gib },
      { ...storage, storage: "nas", content: "iso,backup,images", avail: 8000 * gib },
      { ...storage, storage: disks, content: "images,rootdir", avail: 400 * gib },
    ],
    [`/nodes/${node}/dns`]: { dns1: "100.100.100.100", dns2: "192.0.2.53" },
    "/access/users/orrery@pve/token": [{ tokenid: "pulumi" }],
  };
  const privileges = [...administration, ...Object.values(rolePrivileges).flat()];
  /** Requests with credentials. */
  const requests: string[] = [];
  const server = createServer({ cert: certificate, key }, async (request, response) => {
    const { pathname, searchParams: query } = new URL(request.url.replace("/api2/json", ""), "https://host");
    const { authorization } = request.headers;
    if (authorization) requests.push(`${request.method} ${pathname} ${decodeURIComponent(await text(request))}`);
    if (authorization !== `PVEAPIToken=${token}`) return void response.writeHead(401).end();
    const failure = replies[pathname];
    if (failure instanceof Error) return void response.writeHead(500, failure.message).end();
    const granted = Object.fromEntries(query.has("userid") ? [] : privileges.map((name) => [name, 1]));
    const read = pathname === "/access/permissions" ? { [query.get("path")]: granted } : (replies[pathname] ?? []);
    response.end(JSON.stringify({ data: request.method === "GET" ? read : { value: `of-${node}` } }));
  });
  const { url, close } = await listenOnLoopback(server);
  return { url: url.replace("http:", "https:"), close, replies, requests, privileges };
}
