import assert from "node:assert/strict";
import { runCommand } from "../support/certificates.ts";
import { TestSite } from "../support/site.ts";

describe("the unseal key of a downstream OpenBAO", () => {
  const site = new TestSite(["shared", "sol"]);
  after(() => site.remove());
  const setKey = (digit: string) =>
    runCommand(
      site,
      `exec --stack sol pulumi config set --secret orrery:downstreamOpenbaoUnsealKey ${digit.repeat(64)}`,
    );

  it("cannot change once it is deployed", async () => {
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
    await setKey("f");
    const [{ failure, changes }] = (await site.run("up sol --only", undefined, { previewFirst: false })).stacks;
    assert.match(
      JSON.stringify(failure ?? ""),
      /cannot change orrery:downstreamOpenbaoUnsealKey.* get secret downstream-openbao-unseal-key /,
    );
    assert.deepEqual(changes, []);
  });
});
