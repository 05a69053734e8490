import assert from "node:assert/strict";
import { ownNeeds } from "../../../../src/cli/doctor/privileges.ts";
import { createToken } from "../../../../src/cli/tokens/create.ts";
import { newest, tokenScript } from "../../../../src/cli/tokens/script.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { granted, runTokenScript } from "../../../support/pveum.ts";
import { testCluster, testShared } from "../../../support/site.ts";

describe("tokens with the datacenter options of Proxmox VE 9.3", () => {
  const account = "orrery@pve!pulumi";
  const files = { shared: testShared(), clusters: { sol: testCluster() } };
  const planned = { files, plans: { sol: planCluster("sol", files) } };
  const script = tokenScript(planned, account);

  function assertComplete(commands: string): void {
    assert.match(commands, /token add orrery@pve pulumi --privsep 1/);
    for (const { grant } of ownNeeds(planned, newest))
      assert.deepEqual(granted(commands, account, grant[0]), granted(commands, "orrery@pve", grant[0]));
    assert.ok(granted(commands, account, "/")["Sys.Audit"]);
  }

  it("get their own entries from the script if they must be separated", () => {
    const { status, stdout, commands } = runTokenScript(script, { policy: "separation" });
    assert.deepEqual([status, stdout], [0, `secret of ${account}\n`]);
    assertComplete(commands);
  });

  it("leave the expiration date to the user, with a command after which the script succeeds", () => {
    const first = runTokenScript(script, { policy: "expiry" });
    assert.equal(first.status, 1);
    const command = /run '(.*) <Unix time>', then this script again/.exec(first.stderr)?.[1];
    const earlier = `${first.commands}${command} 1900000000\n`;
    const second = runTokenScript(script, { policy: "expiry", earlier });
    assert.equal(second.status, 0);
    assertComplete(earlier + second.commands);
  });

  it("get the entries of their user through the API if they must be separated", async () => {
    const entries = [];
    const call = async (_method, path, values) => {
      if (path === "/access/acl") entries.push(values);
      if (values?.privsep === "0") throw new Error("500 the datacenter token policy requires privilege separation");
      return values?.privsep ? { value: "secret" } : [];
    };
    assert.equal(await createToken({ call } as never, ownNeeds(planned, newest), undefined), `${account}=secret`);
    const ofUser = entries
      .filter(({ users }) => users)
      .map(({ users: _, ...entry }) => ({ ...entry, tokens: account }));
    assert.ok(ofUser.length > 0);
    assert.deepEqual(entries.slice(ofUser.length), ofUser);
  });
});
