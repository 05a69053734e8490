/**
 * Deploys the shipped stacks with the official Kubernetes provider and the real charts.
 * @nightly
 * @needs kubernetes-provider charts
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { keepCheckpoints } from "../../lab/support/kill-engine.ts";
import { entries, prepareForAll, selectAll } from "../../lab/support/whole-catalogue.ts";
import { Servers } from "../servers/servers.ts";
import { Api } from "./support/api.ts";
import { RealCluster } from "./support/cluster.ts";
import { startControlPlane } from "./support/control-plane.ts";

const shipped = [
  ["fleet", "luna"],
  ["fleet", "terra"],
  ["fleet", "sol"],
  ["platform", "sol"],
] as const;

describe("with the real Kubernetes provider", function () {
  const servers = new Servers();
  let api: Api;
  // Each test continues with the cluster of the previous one.
  this.bail(true);
  keepCheckpoints();
  before(async () => {
    api = new Api(await startControlPlane(servers));
  });
  after(() => servers.stop());

  // It is the first one, because the Gateway API of the others refuses its older definitions.
  describe("all add-ons at once", () => {
    let cluster: RealCluster;
    before(async () => {
      cluster = new RealCluster(api, "luna");
      prepareForAll(cluster.site, "luna");
      const withFewAddons = cluster.site.read("Pulumi.luna.yaml");
      selectAll(cluster.site, "luna", () => "direct");
      await cluster.start();
      // After a failed first `up`, the program would take the server in the kubeconfig for an earlier endpoint.
      writeFileSync(join(cluster.site.folder, "Pulumi.luna.yaml"), withFewAddons);
      await cluster.up();
      selectAll(cluster.site, "luna", () => "direct");
    });
    after(() => cluster.stop());

    it("recovers if the engine is killed during an installation", () => cluster.kill("pending-install", 10));
    it("is deployed", () => cluster.up());
    it("has no changes in a second preview", () => cluster.expectNoChanges());

    it("recovers if the engine is killed during an upgrade", async () => {
      cluster.site.edit("luna", (config) => {
        const addons = config.addons as Record<string, object>;
        const pod = { annotations: { changed: "true" } };
        addons.reloader = { ...addons.reloader, values: { reloader: { deployment: { pod } } } };
      });
      await cluster.kill("pending-upgrade");
      await cluster.up();
      await cluster.expectNoChanges();
    });

    for (const delivery of ["argocd", "flux", "sveltos", "direct"]) {
      it(`recreates no workload if all add-ons move to ${delivery}`, async () => {
        const before = await cluster.workloads();
        assert.ok(Object.keys(before).length > entries.length);
        selectAll(cluster.site, "luna", () => delivery);
        await cluster.up();
        assert.deepEqual(await cluster.workloads(), before);
        await cluster.expectNoChanges();
      });
    }

    it("leaves no namespace after everything was removed", () => cluster.removeAll());
  });

  for (const [example, stack] of shipped) {
    describe(`the cluster ${stack} of examples/${example}`, () => {
      let cluster: RealCluster;
      before(() => {
        cluster = new RealCluster(api, stack, example);
        return cluster.start();
      });
      after(() => cluster.stop());

      it("is deployed", () => cluster.up());
      it("has no changes in a second preview", () => cluster.expectNoChanges());
      it("leaves no namespace after everything was removed", () => cluster.removeAll());
    });
  }
});
