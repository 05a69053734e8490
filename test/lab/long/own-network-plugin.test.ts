import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { after, describe, it } from "mocha";
import { caseFolder } from "../../unit/stacks/plan/cases.ts";
import { TestSite } from "../support/site.ts";

describe("Calico as an own add-on in the lab", () => {
  const site = new TestSite([]);
  after(() => site.remove());

  it("starts before the add-ons that need a network, and stays once it is marked", async () => {
    cpSync(caseFolder("calico-as-own-chart"), site.folder, { recursive: true });
    await site.succeed("up x");
    assert.equal(site.recordsSince(0, "node.ready").length, 2);
    site.edit("x", ({ addons }) => Object.assign((addons as { calico: object }).calico, { provides: ["cni"] }));
    await site.succeed("up x");
    site.edit("x", ({ addons }) => Object.assign(addons as object, { calico: undefined }));
    await assert.rejects(site.succeed("up x"), /addons\.calico: is the network plugin of the running cluster/);
  });
});
