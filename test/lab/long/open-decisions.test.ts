import assert from "node:assert/strict";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { answerDecisions } from "../../support/decisions.ts";
import { TestSite } from "../support/site.ts";

describe("a decision that only the repository shows", function () {
  this.bail(true);
  const site = new TestSite(["shared", "x"], "../test/lab/cases/merged-version-never-reaches-git");
  after(() => site.remove());
  const shop = { manifests: [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "web" } }] };
  const define = (settings: object) =>
    site.edit("x", (config) =>
      Object.assign(config.addons, { shop, "network-policies": { delivery: "argocd", settings } }),
    );
  const policy = () =>
    Object.values(Object.values(site.world().parts.kubernetes.clusters)[0].objects).find(
      ({ metadata }) => metadata.name === "default-deny",
    );
  const isExempt = () => policy().spec.endpointSelector.matchExpressions[0].values.includes("shop");
  const open = /1\. default deny does not cover the custom add-ons in shop/;

  it("is listed by a preview, which succeeds", async () => {
    // This is the policy that earlier releases have delivered without the setting.
    define({ trusted: ["shop"] });
    await site.succeed("up x --push");
    define({});
    assert.match(renderOutcome(await site.run("preview x --only --push"), "/"), open);
    assert.ok(isExempt());
  });

  it("stops a push until the stack file has the printed lines", async () => {
    const refused = await site.run("up x --only --push");
    assert.deepEqual([refused.ok, isExempt()], [false, true]);
    answerDecisions(site.folder, renderOutcome(refused, "/"), "fix");
    await site.succeed("up x --only --push");
    assert.ok(!isExempt());
  });
});
