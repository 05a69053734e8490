import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { type AddressInfo, connect, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";

// 0.0.0.0 reaches this machine, but is not a loopback address.
const request =
  "req -x509 -newkey rsa:2048 -nodes -keyout - -subj /CN=test -addext subjectAltName=IP:0.0.0.0,IP:127.0.0.1";
const [key, certificate] = execFileSync("openssl", request.split(" "), { encoding: "utf8", stdio: "pipe" }).split(
  /(?=-----BEGIN)/,
);

const content = "<ListBucketResult/>";

/** Each client runs in its own process, because the settings apply to all later requests. */
const clients = {
  "the bucket": `
    const { Store } = await import("./src/operations/snapshots/store.ts");
    const access = { bucket: "b", prefix: "p", region: "r", accessKeyId: "a", secretAccessKey: "s" };
    await new Store({ ...access, endpoint: process.env.SERVER }).list();`,
  "set-up": `
    const { downloadAsset } = await import("./src/setup/release.ts");
    const asset = { repository: "a/b", tag: "v1", name: "tool", checksums: "sums" };
    const env = { ORRERY_GITHUB: process.env.SERVER };
    if ((await downloadAsset(asset, process.env.TARGET, env, new AbortController().signal)).failure) process.exit(1);`,
  "Proxmox VE": `
    const { Connection } = await import("./src/proxmox/connection.ts");
    const env = { PROXMOX_VE_ENDPOINT: process.env.SERVER, PROXMOX_VE_API_TOKEN: "a@pve!b=c" };
    await new Connection({}, { hosts: [] }, env).reply("GET", "/version");`,
  "the certificate that init reads": `
    await (await import("./src/cli/init/certificates.ts")).readCertificate(process.env.SERVER);`,
  "a mirror of charts": `
    process.env.ORRERY_CHART_MIRROR = process.env.SERVER;
    await (await import("./src/util/download.ts")).download("https://charts.example.net/index.yaml");`,
};

describe("the proxy and the system's certificate authorities", () => {
  const portOf = (server: Server) => (server.address() as AddressInfo).port;
  const sums = `${createHash("sha256").update(content).digest("hex")}  tool\n`;
  const server = createTlsServer({ cert: certificate, key }, ({ url }, response) =>
    response.end(url?.endsWith("/sums") ? sums : url?.startsWith("/api2") ? "{}" : content),
  );
  let tunnels = 0;
  const proxy = createServer().on("connect", (_, socket) => {
    tunnels += 1;
    const target = connect(portOf(server), "127.0.0.1");
    for (const each of [socket, target]) each.on("error", () => {});
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    socket.pipe(target).pipe(socket);
  });
  let folder: string;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), "orrery-network-"));
    writeFileSync(join(folder, "ca.pem"), certificate);
    for (const each of [server, proxy]) await once(each.listen(0, "127.0.0.1"), "listening");
  });
  after(() => {
    for (const each of [server, proxy]) each.close();
    rmSync(folder, { recursive: true });
  });

  async function usesProxy(code: string, noProxy: string, host = "0.0.0.0"): Promise<boolean> {
    tunnels = 0;
    const env = {
      SERVER: `https://${host}:${portOf(server)}`,
      TARGET: join(folder, "tool"),
      HTTPS_PROXY: `http://127.0.0.1:${portOf(proxy)}`,
      NO_PROXY: noProxy,
      SSL_CERT_FILE: join(folder, "ca.pem"),
    };
    const cwd = resolve(import.meta.dirname, "../../../../../..");
    await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", code], { cwd, env });
    return tunnels > 0;
  }

  for (const [name, code] of Object.entries(clients)) {
    it(`apply to ${name}, except in a range of NO_PROXY and for loopback`, async () => {
      assert.equal(await usesProxy(code, "0.0.1.0/24,0.0.0.0/99,0.0.0.0/,::/0"), true);
      assert.equal(await usesProxy(code, "example.net, 0.0.0.0/8"), false);
      assert.equal(await usesProxy(code, "", "127.0.0.1"), false);
    });
  }

  it("skip a range of IPv6, also after a request to another host", async () => {
    // Only the route matters: the certificate has another address, and the machine can lack IPv6.
    const code = `
      (await import("./src/setup/network/system-network.ts")).useSystemNetwork("https://example.net");
      try { ${clients["a mirror of charts"]} } catch {}
      try { ${clients["Proxmox VE"]} } catch {}`;
    assert.equal(await usesProxy(code, "fd00::/8", "[::ffff:127.0.0.1]"), true);
    assert.equal(await usesProxy(code, "::ffff:7f00:0/104", "[::ffff:127.0.0.1]"), false);
  });

  it("skip plain HTTP to this machine, also after a request to another host", async () => {
    const code = `
      process.env.HTTP_PROXY = process.env.HTTPS_PROXY;
      (await import("./src/setup/network/system-network.ts")).useSystemNetwork("https://example.net");
      await fetch(process.env.SERVER.replace("https", "http"), { signal: AbortSignal.timeout(5000) }).catch(() => {});`;
    for (const host of ["127.0.0.1", "localhost", "[::1]"]) assert.equal(await usesProxy(code, "", host), false, host);
  });
});
