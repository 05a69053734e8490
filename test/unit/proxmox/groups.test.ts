import assert from "node:assert/strict";
import { hostGroups } from "../../../src/config/host-groups.ts";
import { serveHttp } from "../../../src/lab/loopback.ts";
import { ProxmoxApi } from "../../../src/proxmox/api.ts";
import { stackVariables } from "../../../src/proxmox/credentials.ts";
import { checkEndpoints, describeEndpointProblem } from "../../../src/proxmox/group-access.ts";
import { nameGroups } from "../../../src/proxmox/stored-groups.ts";
import { identifyVms } from "../../../src/proxmox/vms/identify-vms.ts";
import { VmControl } from "../../../src/proxmox/vms/vm-control.ts";
import { ownershipOf } from "../../../src/proxmox/vms/vm-ownership.ts";
import { freePort } from "../../support/ports.ts";

describe("groups of hosts", () => {
  const open = [];
  afterEach(() => {
    for (const server of open.splice(0)) server.close();
  });
  /** Each endpoint has a VM with the same ID and name, like a restored backup. */
  async function host(...members: string[]) {
    const server = await serveHttp(
      ({ url = "", headers }, response) => {
        const nodes = members.map((node) => ({ node, status: "online" }));
        const guests = [{ type: "qemu", vmid: 100, name: "wk", node: members[0] }];
        const data = url.endsWith("/nodes")
          ? nodes
          : url.includes("resources")
            ? guests
            : `${members} ${headers.authorization}`;
        response.end(JSON.stringify({ data }));
      },
      await freePort(),
    );
    open.push(server);
    return { endpoint: server.url };
  }
  const client = (hosts, env = {}) =>
    new ProxmoxApi({ insecure: false, hosts }, { PROXMOX_VE_API_TOKEN: "common", ...env });

  it("sends each request to the endpoint of its host, with the token of its group", async () => {
    const room = await host("a", "a-2");
    const secrets = stackVariables(
      {},
      { "orrery:proxmoxToken-a": "unused", "orrery:proxmoxToken-b": "secret\n" },
      undefined,
    );
    const api = client(
      { a: room, "a-2": { endpoint: `${room.endpoint}/` }, b: await host("b"), c: await host("c") },
      { ...secrets, PROXMOX_VE_API_TOKEN_A_2: "variable" },
    );
    assert.deepEqual(await Promise.all(["a", "b", "c"].map((name) => api.call("GET", `/nodes/${name}/status`))), [
      "a,a-2 PVEAPIToken=variable",
      "b PVEAPIToken=secret",
      "c PVEAPIToken=common",
    ]);
    await assert.rejects(api.call("PUT", "/cluster/sdn"), /names no host/);
  });

  it("takes no VM of another group for a node, and none of a silent group for deleted", async () => {
    const api = client({ a: await host("a"), b: await host("b") });
    const [vms, node] = [new VmControl(api), { name: "wk", vmId: 100, host: "b" }];
    const verdict = async () => ownershipOf({ ...node, isNew: true }, await identifyVms(api, [node]));
    assert.equal((await verdict()).other?.host, "b");
    open.pop().close();
    assert.equal((await verdict()).kind, "unknown");
    await assert.rejects(vms.locate(node), /ECONNREFUSED/);
    await assert.rejects(vms.locate({ vmId: 101 }), /host b cannot be read/);
    await assert.rejects(api.call("GET", "/cluster/resources?type=vm"), /ECONNREFUSED/);
  });

  it("reports the endpoint of another host, and two endpoints of one Proxmox cluster", async () => {
    const problems = async (hosts) =>
      (await checkEndpoints(client(hosts))).problems.map(describeEndpointProblem).join();
    assert.match(await problems({ a: await host("b") }), /^the endpoint of a has no host with this name, only b;/);
    assert.match(
      await problems({ a: await host("a", "b"), b: await host("b", "a") }),
      /^a and b are in one Proxmox cluster/,
    );
    assert.equal(await problems({ a: await host("a"), b: await host("b", "a") }), "");
  });

  it("keeps the provider of a group whose endpoint and first host change", () => {
    const names = (hosts, ...stored) =>
      nameGroups(hostGroups({ insecure: false, hosts }), stored).map(({ name }) => name);
    const [one, two] = [{ endpoint: "https://one" }, { endpoint: "https://two" }];
    assert.deepEqual(names({ a: one, b: {} }), ["proxmox-a", "proxmox"]);
    assert.deepEqual(names({ a: one, b: two }, { name: "proxmox", hosts: ["b"] }), ["proxmox-a", "proxmox"]);
    const room = { name: "proxmox-a", hosts: ["a", "b"], listsHosts: true, ...one };
    assert.deepEqual(names({ c: two, b: two }, room), ["proxmox-a"]);
    assert.deepEqual(names({ a: two, b: one }, room), ["proxmox-a_", "proxmox-a"]);
  });
});
