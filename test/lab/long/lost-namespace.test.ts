import assert from "node:assert/strict";
import { LiveCluster } from "../../../src/operations/clients/live-cluster.ts";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

describe("a namespace that was deleted by hand", () => {
  const site = new TestSite();
  after(() => site.remove());

  it("is created again by the second `pulumi up --refresh`, as the first one says", async () => {
    const addons = { "cert-manager": true };
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons }));
    await site.deploy("luna");
    await site.withEngine("luna", async () => {
      await LiveCluster.at(site.read(".orrery/lab/luna/kubeconfig")).kubectl("delete", "namespace", "cert-manager");
    });
    await site.pass(120);
    const runs = () =>
      Object.values(site.world().parts.kubernetes?.clusters ?? {}).some(
        ({ workloads }) => workloads["Deployment.apps/cert-manager/cert-manager"],
      );
    const up = () => withPulumi(site, "luna", (stack, options) => stack.up({ ...options, refresh: true }));

    assert.match((await up()).join("\n"), /Namespace cert-manager: .*no longer exists, run `up` again to create it/);
    assert.equal(runs(), false);
    assert.deepEqual(await up(), []);
    assert.equal(runs(), true);
  });
});
