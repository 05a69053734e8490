import assert from "node:assert/strict";
import https from "node:https";
import { readCertificate } from "../../../../src/cli/init/certificates.ts";
import { connect } from "../../../../src/cli/init/connect.ts";
import { Connection } from "../../../../src/proxmox/connection.ts";
import { useSystemNetwork } from "../../../../src/setup/network/system-network.ts";
import { fakeHost, fingerprint, token } from "./fake-host.ts";

describe("a connection to a host from macOS", () => {
  const { platform } = process;
  const runOn = (value) => Object.defineProperty(process, "platform", { value });
  let host: Awaited<ReturnType<typeof fakeHost>>;
  beforeEach(async () => {
    host = await fakeHost("one");
    runOn("darwin");
  });
  afterEach(() => {
    runOn(platform);
    host.close();
    Reflect.deleteProperty(https.globalAgent, "createConnection");
  });

  it("prints the keychain command before it offers to skip the verification", async () => {
    const lines = [];
    const dialog = { tell: (line) => lines.push(line), ask: async (text) => lines.push(text) && "" };
    await assert.rejects(
      connect(host.url, { fingerprints: [fingerprint], insecure: false }, {}, dialog),
      /cannot verify/,
    );
    assert.match(
      lines.join("\n"),
      /ssh root@127.0.0.1 cat .*sudo security add-trusted-cert .*Apple's.*without verification.*\[no\]/s,
    );
  });

  it("names the permission Local Network, unlike Linux", async () => {
    useSystemNetwork(host.url);
    https.globalAgent.createConnection = (_, done) =>
      void done(Object.assign(new Error("connect EHOSTUNREACH"), { code: "EHOSTUNREACH" }));
    const connection = new Connection(
      {},
      { hosts: [] },
      { PROXMOX_VE_ENDPOINT: host.url, PROXMOX_VE_API_TOKEN: token },
    );
    await assert.rejects(
      readCertificate(host.url),
      /EHOSTUNREACH; your terminal may lack the permission "Local Network"/,
    );
    await assert.rejects(connection.reply("POST", "/version"), /"Local Network"/);
    runOn("linux");
    await assert.rejects(readCertificate(host.url), /EHOSTUNREACH; use the address/);
  });
});
