import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { ProxmoxApi } from "../../../src/proxmox/api.ts";
import { nodeFlags } from "../../../tools/node-flags.ts";
import { certificate, key } from "./test-certificate.ts";

const variables = [
  "PROXMOX_VE_API_TOKEN",
  "PROXMOX_VE_USERNAME",
  "PROXMOX_VE_PASSWORD",
  "ORRERY_PROXMOX_MIRROR",
  "PROXMOX_VE_ENDPOINT",
];

describe("ProxmoxApi", () => {
  let server: Server;
  let requests: string[];
  let responses: Record<string, unknown>;
  const before = Object.fromEntries(variables.map((name) => [name, process.env[name]]));

  beforeEach(async () => {
    requests = [];
    responses = {};
    server = createServer((request, response) => {
      const { method, url, headers } = request;
      const line = `${method} ${url?.replace("/api2/json", "")}`;
      requests.push(`${line} ${headers.authorization ?? headers.cookie ?? ""}`.trim());
      const found = responses[line];
      if (found === undefined) response.writeHead(500, "VM 102011 does not exist").end();
      else if (typeof found === "function") found(response);
      else response.end(JSON.stringify({ data: found }));
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    for (const name of variables) delete process.env[name];
    process.env.ORRERY_PROXMOX_MIRROR = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    process.env.PROXMOX_VE_API_TOKEN = "a@pve!b=secret";
  });
  afterEach(() => {
    server.close();
    for (const [name, value] of Object.entries(before)) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
  });

  it("repeats a lost request only if it reads", async () => {
    const api = new ProxmoxApi({ insecure: false });
    const loseFirst = (response: ServerResponse) =>
      requests.length > 1 ? response.end('{"data":1}') : response.destroy();
    responses = { "GET /version": loseFirst, "PUT /cluster/sdn": loseFirst };
    assert.equal(await api.call("GET", "/version"), 1);
    requests = [];
    await assert.rejects(api.call("PUT", "/cluster/sdn"), /socket hang up/);
  });

  it("continues to wait for a task after a poll without an answer, and leaves no connection idle", async () => {
    let connections = 0;
    server.on("connection", () => connections++);
    responses["DELETE /nodes/a/qemu/7"] = "UPID:a";
    responses["GET /nodes/a/tasks/UPID%3Aa/status"] = (response: ServerResponse) =>
      response.writeHead(requests.length > 2 ? 200 : 595).end('{"data":{"status":"stopped","exitstatus":"OK"}}');
    await new ProxmoxApi({ insecure: false }).run("DELETE", "/nodes/a/qemu/7");
    assert.equal(connections, 3);
  });

  it("waits for the task of a request", async () => {
    const task = "UPID:pve01:1:2:3:qmstop:102011:a@pve:";
    responses["POST /nodes/pve02/qemu/102011/status/stop"] = task;
    responses[`GET /nodes/pve01/tasks/${encodeURIComponent(task)}/status`] = { status: "stopped", exitstatus: "OK" };
    await new ProxmoxApi({ insecure: false }).run("POST", "/nodes/pve02/qemu/102011/status/stop");
    assert.equal(requests[0], "POST /nodes/pve02/qemu/102011/status/stop PVEAPIToken=a@pve!b=secret");
  });

  it("reports a failed task and a failed request, without credentials", async () => {
    const api = new ProxmoxApi({ insecure: false });
    responses["DELETE /vm"] = "UPID:pve01:";
    responses["GET /nodes/pve01/tasks/UPID%3Apve01%3A/status"] = { status: "stopped", exitstatus: "VM is running" };
    await assert.rejects(api.run("DELETE", "/vm"), { message: "Proxmox VE: DELETE /vm: VM is running" });
    await assert.rejects(api.call("GET", "/x"), { message: "Proxmox VE: GET /x: 500 VM 102011 does not exist" });
  });

  it("reports the reasons for rejected parameters, also if a proxy has replaced the status message", async () => {
    const errors = { vmid: "VM 900 already exists", name: "invalid format\n" };
    const refusal = (statusMessage: string, body: object) => (response: ServerResponse) =>
      response.writeHead(400, statusMessage).end(JSON.stringify({ data: null, errors, ...body }));
    responses["GET /direct"] = refusal("Parameter verification failed.", {});
    responses["GET /proxied"] = refusal("Bad Request", { message: "Parameter verification failed.\n" });
    for (const path of ["/direct", "/proxied"]) {
      await assert.rejects(new ProxmoxApi({ insecure: false }).call("GET", path), {
        message: `Proxmox VE: GET ${path}: 400 Parameter verification failed. name: invalid format; vmid: VM 900 already exists`,
      });
    }
  });

  it("logs in once with a user name and a password", async () => {
    delete process.env.PROXMOX_VE_API_TOKEN;
    Object.assign(process.env, { PROXMOX_VE_USERNAME: "root@pam", PROXMOX_VE_PASSWORD: "secret" });
    responses["POST /access/ticket"] = { ticket: "PVE:root", CSRFPreventionToken: "csrf" };
    responses["GET /version"] = {};
    const api = new ProxmoxApi({ insecure: false });
    await Promise.all([api.call("GET", "/version"), api.call("GET", "/version")]);
    const version = "GET /version PVEAuthCookie=PVE%3Aroot";
    assert.deepEqual(requests, ["POST /access/ticket", version, version]);
  });

  it("trusts the certificate authorities of the system, as the provider does", async () => {
    const secure = createSecureServer({ cert: certificate, key }, (_, response) => response.end('{"data":"9.1"}'));
    await new Promise<void>((resolve) => secure.listen(0, "127.0.0.1", resolve));
    const folder = mkdtempSync(join(tmpdir(), "orrery-"));
    try {
      const file = join(folder, "ca.pem");
      writeFileSync(file, certificate);
      const ask = `import { ProxmoxApi } from ${JSON.stringify(new URL("../../../src/proxmox/api.ts", import.meta.url))};
        console.log(await new ProxmoxApi({ insecure: false }).call("GET", "/version"));`;
      const endpoint = `https://127.0.0.1:${(secure.address() as AddressInfo).port}`;
      const env = { ...process.env, ORRERY_PROXMOX_MIRROR: "", PROXMOX_VE_ENDPOINT: endpoint };
      // The authorities of macOS are in its keychain, which a test must not change.
      const variable = process.platform === "darwin" ? "NODE_EXTRA_CA_CERTS" : "SSL_CERT_FILE";
      const args = [...nodeFlags, "--input-type=module", "--eval", ask];
      const { stdout } = await promisify(execFile)(process.execPath, args, { env: { ...env, [variable]: file } });
      assert.equal(stdout, "9.1\n");
      // This process was started without the authority.
      Object.assign(process.env, { ORRERY_PROXMOX_MIRROR: "", PROXMOX_VE_ENDPOINT: endpoint });
      await assert.rejects(new ProxmoxApi({ insecure: false }).call("GET", "/version"), /self-signed certificate/);
    } finally {
      secure.close();
      rmSync(folder, { recursive: true });
    }
  });
});
