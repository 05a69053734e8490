import assert from "node:assert/strict";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { caseFolder } from "../../unit/program/plan/cases.ts";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

const manifests = [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "endpoint" } }];

describe("Calico as an own add-on in the lab", () => {
  const site = new TestSite([]);
  after(() => site.remove());

  it("starts before the add-ons that need a network, and stays with or without a mark", async () => {
    cpSync(caseFolder("calico-as-own-chart"), site.folder, { recursive: true });
    const shop = { chart: { repository: "https://charts.example.net", name: "shop", version: "1.0.0" } };
    site.edit("x", ({ addons }) => Object.assign(addons as object, { shop }));
    await site.succeed("up x");
    assert.equal(site.recordsSince(0, "node.ready").length, 2);
    // The next successful run finds no network plugin among its workloads.
    site.edit("x", ({ addons }) => Object.assign(addons as object, { shop: undefined }));
    const original = site.read("Pulumi.x.yaml");
    site.edit("x", ({ addons }) => Object.assign(addons as object, { calico: undefined }));
    await assert.rejects(site.succeed("up x --only"), /addons\.calico: is the network plugin of the running cluster/);
    writeFileSync(join(site.folder, "Pulumi.x.yaml"), original);
    site.edit("x", ({ addons }) =>
      Object.assign((addons as { calico: object }).calico, { provides: ["cni"], manifests }),
    );
    await site.succeed("up x --only");
    const replace = (name: string) =>
      withPulumi(site, "x", (stack, options) => stack.up({ ...options, replace: [`**::${name}`] }));
    const workloads = () =>
      Object.values(site.world().parts.kubernetes?.clusters ?? {})
        .flatMap((each) => Object.keys(each.workloads))
        .sort();
    const [before, mark] = [workloads(), site.mark()];
    assert.match((await replace("x-calico-configmap-endpoint")).join(), /a part of the running network plugin/);
    assert.deepEqual(await replace("x-calico"), []);
    assert.equal(site.recordsSince(mark, "helm.install").length, 1);
    assert.deepEqual(workloads(), before);
    site.edit("x", ({ addons }) => Object.assign(addons as object, { calico: undefined }));
    await assert.rejects(site.succeed("up x --only"), /addons\.calico: is the network plugin of the running cluster/);
  });
});
