import assert from "node:assert/strict";
import type { CheckResult } from "../../../cli/doctor/findings.ts";
import { deleteGuests, siteOfSuite, target } from "./support/suite.ts";

describe("doctor", () => {
  const site = siteOfSuite();
  const { api, admin, hosts, pool, firstVmId } = target;
  const vmId = firstVmId + 11;
  afterEach(deleteGuests);

  /** Returns the findings of the checks that use the API. */
  async function findings(env: NodeJS.ProcessEnv = {}): Promise<string[]> {
    const checks: CheckResult[] = (await site.run("doctor", env)).output.checks;
    return checks
      .filter(({ name }) => !["tools", "backend", "secrets", "addresses"].includes(name))
      .flatMap(({ name, findings }) => findings.map(({ message, fix }) => `${name}: ${message}; ${fix}`));
  }

  /** Creates a stopped VM with the ID of the control plane, and waits until its host has reported its name. */
  async function createVm(client: typeof api, values: Record<string, string>): Promise<void> {
    await client.change("POST", `/nodes/${hosts[0]}/qemu`, { vmid: vmId, ...values });
    await site.untilListed(vmId, "stopped", values.name);
  }

  it("finds nothing with the token of the manual, and only reads", async () => {
    assert.deepEqual(await findings(), []);
    const { requests } = site.environment;
    assert.ok(requests.includes(`GET /cluster/nextid?vmid=${vmId} 200`));
    assert.deepEqual(
      requests.filter((request) => !request.startsWith("GET ")),
      [],
    );
  });

  it("reports a wrong token without its secret", async () => {
    const secret = "11111111-2222-3333-4444-555555555555";
    const found = (await findings({ PROXMOX_VE_API_TOKEN: `nobody@pve!none=${secret}` })).join("\n");
    assert.match(found, /^API: .* 401 .*; check the name and the secret of the token/);
    assert.ok(!found.includes(secret));
  });

  it("finds a used VM ID", async () => {
    await createVm(api, { name: "mail", pool });
    assert.match((await findings()).join("\n"), /^VM IDs: .*the VM ID of lunacp01 is used by the VM "mail"[^\n]*$/);
  });

  it("finds a node's VM outside the pool, until the fix is applied", async function () {
    if (!admin) this.skip();
    await createVm(admin, { name: "lunacp01" });
    assert.match(
      (await findings()).join("\n"),
      new RegExp(`^privileges: .*; pveum pool modify ${pool} --vms ${vmId} `),
    );
    await admin.change("PUT", "/pools", { poolid: pool, vms: vmId });
    assert.deepEqual(await findings(), []);
  });
});
