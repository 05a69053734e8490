import assert from "node:assert/strict";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/certificates.ts";
import { TestSite } from "../support/site.ts";

describe("the secrets of a downstream OpenBAO", function () {
  this.timeout(900_000);
  const site = new TestSite(["shared", "sol"]);
  after(() => site.remove());
  const setSecret = (key: string, value: string) =>
    runCommand(site, `exec --stack sol pulumi config set --secret orrery:downstreamOpenbao${key} ${value}`);

  before(async () => {
    site.edit("sol", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, overrides: {} });
      config.addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true, "external-secrets": true };
      const addons = {
        "cert-manager": true,
        openebs: { settings: { defaultClass: true } },
        openbao: { settings: { replicas: 1, selfSetUp: {} } },
      };
      config.downstream = {
        proxmox: { url: "https://pve01.example.net:8006" },
        clusters: { media: { id: 1, workers: 1, addons } },
      };
    });
    await site.deploy("sol");
  });

  it("keep a changed password, which is reported until the printed command has run", async () => {
    assert.doesNotMatch((await runCommand(site, "drift sol")).text, /does not match/);
    await setSecret("AdminPassword", "e".repeat(32));
    const up = await runCommand(site, "up sol --only --yes");
    assert.equal(up.code, 0, up.text);
    assert.match(up.text, /media\/openbao keeps the previous value of orrery:downstreamOpenbaoAdminPassword/);
    const { text } = await runCommand(site, "drift sol");
    const reported =
      /does not match orrery:downstreamOpenbaoAdminPassword; save .*?run `.*?(exec \S+ \S+) .*?(kubectl [^`]+)`/;
    const [, exec, kubectl] = reported.exec(text) ?? assert.fail(text);
    const deletion = await runCommand(site, `${exec} ${kubectl}`);
    assert.equal(deletion.code, 0, deletion.text);
    await byHand(site, "sol", ({ settle }) => settle());
    const again = await runCommand(site, `${exec} ${kubectl.replace("delete", "get")}`);
    assert.equal(again.code, 0, again.text);
    assert.doesNotMatch((await runCommand(site, "drift sol")).text, /does not match|were not compared/);
  });

  it("cannot get another unseal key", async () => {
    await setSecret("UnsealKey", "f".repeat(64));
    const [{ failure, changes }] = (await site.run("up sol --only", undefined, { previewFirst: false })).stacks;
    assert.match(
      JSON.stringify(failure ?? ""),
      /cannot change orrery:downstreamOpenbaoUnsealKey.* get secret downstream-openbao-unseal-key /,
    );
    assert.deepEqual(changes, []);
  });
});
