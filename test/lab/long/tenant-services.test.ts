import assert from "node:assert/strict";
import { parse } from "yaml";
import { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { parseClusterKey } from "../../../src/lab/kubernetes/cluster-keys.ts";
import { World } from "../../../src/lab/world/world.ts";
import { platformAddons, platformConfig } from "../../support/platform.ts";
import { TestSite } from "../support/site.ts";
import { expecting } from "../support/unexpected-output.ts";

describe("services for a cluster that a tenant creates", () => {
  const site = new TestSite(["shared", "sol"]);
  after(() => site.remove());
  const objectsOf = (downstream?: string) =>
    Object.entries(site.world().parts.kubernetes?.clusters ?? {}).find(
      ([key]) => parseClusterKey(key).downstream === downstream,
    )?.[1].objects ?? {};
  const machines = () => Object.keys(site.world().parts.harvester ?? {}).filter((name) => name.includes("/lab-"));
  let request = "";

  function setClusters(clusters: object): void {
    const names = [
      "cert-manager",
      "cluster-api-operator",
      "sveltos",
      "external-secrets",
      "reloader",
      "openebs",
      "openbao",
    ] as const;
    const addons = { ...Object.fromEntries(names.map((name) => [name, platformAddons[name]])), crossplane: true };
    const nodes = { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, overrides: {} };
    site.edit("sol", (config) =>
      Object.assign(config, platformConfig({ crossplane: true, vault: true, clusters }), nodes, { addons }),
    );
  }

  it("are prepared by `up`, which creates no machine", async () => {
    setClusters({ lab: { id: 5, createdBy: "tenant", infrastructure: "harvester", workers: 1 } });
    await site.succeed("up sol");
    assert.deepEqual(machines(), []);
    await site.withEngine("sol", async ({ opened }) => {
      const stack = opened.deployment?.resources?.find(({ type }) => type === "pulumi:pulumi:Stack");
      request = stack?.outputs?.tenantClusters?.lab;
    });
  });

  it("start once the tenant has applied its TenantCluster", async () => {
    const object = parse(request);
    object.spec.workers.count = 2;
    site.changeWorld((world) => {
      const [management] = Object.values(world.parts.kubernetes?.clusters ?? {});
      assert.ok(management);
      new ClusterApi(new World(world, () => undefined), management).apply(object);
    });
    await expecting(/cluster lab: .* API does not answer/, () => site.succeed("status sol"));
    await site.pass(1500);
    assert.equal(machines().length, 3, JSON.stringify(objectsOf()["TenantCluster.platform.orrery/lab/lab"]?.status));
    assert.deepEqual(Object.keys(site.world().parts.vault ?? {}), ["downstream-lab"]);
    for (const key of ["ClusterSecretStore.external-secrets.io//vault", "Secret./external-secrets/vault-authority"]) {
      assert.ok(key in objectsOf("lab"), `${key} is not among ${Object.keys(objectsOf("lab"))}`);
    }
    assert.equal((await site.succeed("up sol --only")).sol?.result, "unchanged");
  });

  it("keep the tenant's machines and credentials when the entry is removed", async () => {
    setClusters({ other: { id: 6, createdBy: "tenant", infrastructure: "harvester" } });
    await assert.rejects(site.succeed("up sol --only"), /nothing in the namespace lab was deleted/);
    assert.equal(machines().length, 3);
    assert.ok("Secret./lab/lab-harvester" in objectsOf());
  });
});
