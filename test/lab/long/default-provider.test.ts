import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
import { Cluster, Network, PlatformAddons, program, TalosCluster, TalosImage } from "../../../src/program/public.ts";
import { withPulumi } from "../support/automation.ts";
import { ProgramSite } from "../support/program-site.ts";

describe("a Kubernetes object without a provider", () => {
  const site = new ProgramSite();
  const settings = { id: 102, release: "stable", network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers: {} };
  const shop = () => new Namespace("shop", { metadata: { name: "shop" } });
  const refusal = /Namespace shop has no provider, so it goes to the current context/;
  const run = async (verb: "up" | "preview", main: () => unknown) => {
    const errors = await withPulumi(site, "luna", (stack, options) => {
      stack.workspace.program = async () => main();
      return stack[verb](options);
    });
    return errors.join("\n");
  };
  const composed = () =>
    program({
      folder: site.work,
      compose: (plan) => {
        const [image, network] = [new TalosImage(plan.name, { plan }), new Network(plan.name, { plan })];
        new PlatformAddons(plan.name, { plan, cluster: new TalosCluster(plan.name, { plan, image, network }) });
        shop();
      },
    });
  const assertNothingStarted = () => {
    assert.equal(site.vmCount(), 0);
    assert.deepEqual(
      site.resources().filter(({ urn }) => urn.includes("kubernetes::default")),
      [],
    );
  };

  before(() => site.deploy("shared"));
  after(() => site.remove());

  it("is refused next to a Cluster, before the first change", async () => {
    const main = () => void [new Cluster("luna", settings, { folder: site.work }), shop()];
    assert.match(await run("up", main), refusal);
    assertNothingStarted();
  });

  it("is refused in compose, before the first change", async () => {
    site.setConfig({ "orrery:cluster": settings });
    assert.match(await run("up", composed), refusal);
    assertNothingStarted();
  });

  it("is passed to the default provider if the state has it", async () => {
    const path = ".orrery/lab/state/.pulumi/stacks/orrery/luna.json";
    const state = JSON.parse(site.read(path));
    const type = "kubernetes:core/v1:Namespace";
    state.checkpoint.latest.resources.push({
      urn: `urn:pulumi:luna::orrery::${type}::shop`,
      type,
      custom: true,
      id: "shop",
    });
    writeFileSync(join(site.folder, path), JSON.stringify(state));
    // The lab has no current context.
    assert.match(await run("preview", composed), /pulumi:providers:kubernetes resource .default/);
  });
});
