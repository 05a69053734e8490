import assert from "node:assert/strict";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { hooksEnded, keepCheckpoints } from "../support/kill-engine.ts";
import { TestSite } from "../support/site.ts";

describe("an up that is killed while Helm installs an add-on", () => {
  keepCheckpoints();
  const site = new TestSite();
  after(() => site.remove());

  const cluster = () => Object.values(site.world().parts.kubernetes?.clusters ?? {})[0] ?? assert.fail("no cluster");
  const newestRecord = () =>
    Object.entries(cluster().objects)
      .filter(([key]) => key.includes("/sh.helm.release.v1.metrics-server."))
      .map(([, { metadata }]) => (metadata.labels as Record<string, string>).status)
      .at(-1);

  it("is finished by the next one", async () => {
    const addons = { "kubelet-csr-approver": true, "metrics-server": true };
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons }));
    const faults: FaultRule[] = [
      { provider: "helm", operation: "pending-install", subject: "metrics-server", kind: "kill" },
    ];
    await site.deploy("shared");
    assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
    await hooksEnded();
    assert.equal(newestRecord(), "pending-install");

    await site.succeed("up luna --only");
    assert.equal(newestRecord(), "deployed");
    assert.ok(cluster().workloads["Deployment.apps/kube-system/metrics-server"]);
    assert.deepEqual((await site.succeed("preview luna --only")).luna?.changes, []);
  });
});
