import assert from "node:assert/strict";
import { readEndpoints } from "../../../../src/cli/init/endpoints.ts";
import { fakeHost, fingerprint, token } from "./fake-host.ts";

describe("the survey of init", () => {
  let host: Awaited<ReturnType<typeof fakeHost>>;
  beforeEach(async () => {
    host = await fakeHost("one");
  });
  afterEach(() => host.close());

  async function warningsWith(replies: Record<string, unknown>): Promise<string> {
    Object.assign(host.replies, replies);
    const lines: string[] = [];
    const options = { endpoint: [host.url], fingerprint: [fingerprint], insecure: true, "create-token": false };
    await readEndpoints([host.url], options, { PROXMOX_VE_API_TOKEN: token }, { tell: (line) => lines.push(line) });
    return lines.filter((line) => line.includes("warning")).join("\n");
  }

  it("warns about a guest whose addresses it cannot read, but not about a deleted one", async () => {
    const warnings = await warningsWith({
      "/cluster/resources": [100, 101].map((vmid) => ({ type: "lxc", vmid, node: "one" })),
      "/nodes/one/lxc/100/config": new Error("unable to parse"),
      "/nodes/one/lxc/101/config": new Error("Configuration file 'nodes/one/lxc/101.conf' does not exist"),
    });
    assert.match(warnings, /^ {2}warning: cannot read the addresses of guest 100 on one, so .*unable to parse.*$/);
  });

  it("warns once if it cannot read the addresses of a host that is off", async () => {
    const warnings = await warningsWith({
      "/nodes": [...(host.replies["/nodes"] as object[]), { node: "two", status: "offline" }],
      "/cluster/status": new Error("no quorum"),
      "/cluster/config/nodes": new Error("no quorum"),
    });
    assert.match(warnings, /^ {2}warning: cannot read the addresses of two, so .*no quorum.*$/);
  });
});
