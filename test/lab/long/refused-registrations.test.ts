/** The user's resources register after the whole cluster, when the SDK already waits for the end of the program. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { ConfigMap } from "@pulumi/kubernetes/core/v1/configMap.js";
import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
import { Cluster } from "../../../src/program/public.ts";
import { withPulumi } from "../support/automation.ts";
import { ProgramSite } from "../support/program-site.ts";

describe("a refused registration in a program of the Automation API", function () {
  this.timeout(300_000);
  const site = new ProgramSite();
  const settings = { id: 102, release: "stable", network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers: {} };

  function deploy(name) {
    const cluster = new Cluster("luna", settings, { folder: site.work });
    const options = { provider: cluster.kubernetes };
    // The name arrives late, like an output of a slow resource.
    const slow = cluster.ready.then(() => sleep(3000, "shop"));
    const namespace = new Namespace(name, { metadata: { name: slow } }, { ...options, aliases: [{ name: "shop" }] });
    const inShop = (name, dependsOn) =>
      new ConfigMap(name, { metadata: { name, namespace: "shop" } }, { ...options, dependsOn });
    return inShop("last", [inShop("first", namespace), inShop("second", namespace)]);
  }

  const urns = () =>
    site
      .resources()
      .map(({ urn }) => urn)
      .sort();

  before(async () => {
    await site.deploy("shared");
    assert.equal(await site.pulumi("up", () => deploy("shop")), "");
  });
  after(() => site.remove());

  const refusal = /ConfigMap (first|second) is left out, but depends on Namespace store, which is renamed/g;

  it("ends a program that has returned, and is printed once", async () => {
    const errors = await site.pulumi("preview", () => deploy("store"), { target: ["**::store"] });
    assert.equal(errors.match(refusal)?.length, 1, errors);
  });

  it("ends a program that returns an output which depends on it, and deletes nothing", async () => {
    const before = urns().filter((urn) => !urn.endsWith("::shop"));
    const errors = await withPulumi(site, "luna", (stack, options) => {
      stack.workspace.program = async () => ({ last: deploy("store").id });
      return stack.up({ ...options, exclude: ["**::first", "**::second"] });
    });
    assert.match(errors.join(), refusal);
    assert.deepEqual(
      urns().filter((urn) => !urn.endsWith("::store")),
      before,
    );
  });
});
