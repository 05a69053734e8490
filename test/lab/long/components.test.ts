import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
import { parse } from "yaml";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { Network, PlatformAddons, program, TalosCluster, TalosImage } from "../../../src/program/public.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

function smallSite() {
  const site = new TestSite();
  const addons = { "kubelet-csr-approver": true };
  site.edit("luna", (config) =>
    Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons }),
  );
  before(() => site.deploy("shared"));
  after(() => site.remove());
  const up = (main, more = {}) =>
    withPulumi(site, "luna", (stack, options) => stack.up({ ...options, program: main, ...more }));
  return { site, up, folder: foldersOf(site.folder, true).work };
}

function assertMachineSettings(site) {
  const files = site.files(join(site.folder, ".orrery/lab/talos/configurations"));
  assert.ok(files.length >= 2);
  for (const file of files) assert.match(readFileSync(file, "utf8"), /rotate-server-certificates|serverTLSBootstrap/);
}

describe("the four components in a user's program", () => {
  const { site, up, folder } = smallSite();
  const vms = () => Object.keys(site.world().parts.proxmox?.vms ?? {}).length;
  const nodesOf = (plan) =>
    new TalosCluster(plan.name, {
      plan,
      image: new TalosImage(plan.name, { plan }),
      network: new Network(plan.name, { plan }),
    });
  const withoutAddons = () => program({ folder, compose: nodesOf });

  it("create no VM if one of them is missing", async () => {
    assert.match((await up(withoutAddons)).join(), /compose must create PlatformAddons/);
    assert.equal(vms(), 0);
  });

  it("deploy the same cluster as `program`, with the machine settings of its add-ons", async () => {
    const example = readFileSync(join(projectFolder, "examples/components/index.ts"), "utf8");
    writeFileSync(
      join(site.folder, "index.ts"),
      example.replace('"orrery"', JSON.stringify(join(projectFolder, "src/program/public.ts"))),
    );
    await site.succeed("up luna --only");
    assertMachineSettings(site);
    const errors = await withPulumi(site, "luna", async (stack, options) => {
      assert.deepEqual((await stack.outputs()).workers?.value, ["lunawk01"]);
      await stack.preview({ ...options, program: () => program({ folder }), expectNoChanges: true });
    });
    assert.deepEqual(errors, []);
  });

  it("deploy the user's resources with the cluster's provider", async () => {
    const compose = (plan) => {
      const platform = new PlatformAddons(plan.name, { plan, cluster: nodesOf(plan) });
      const shop = new Namespace(
        "shop",
        { metadata: { name: "shop" } },
        { provider: platform.kubernetes, dependsOn: platform },
      );
      return { shop: shop.id };
    };
    const errors = await withPulumi(site, "luna", async (stack, options) => {
      const { outputs } = await stack.up({ ...options, program: () => program({ folder, compose }) });
      assert.equal(outputs.shop?.value, "shop");
    });
    assert.deepEqual(errors, []);
  });

  it("reveal no credential if the program returns them as outputs", async () => {
    const compose = (plan) => {
      const image = new TalosImage(plan.name, { plan });
      const network = new Network(plan.name, { plan });
      const cluster = new TalosCluster(plan.name, { plan, image, network });
      return { parts: { image, network, cluster, platform: new PlatformAddons(plan.name, { plan, cluster }) } };
    };
    const errors = await withPulumi(site, "luna", async (stack, options) => {
      const { outputs } = await stack.up({ ...options, program: () => program({ folder, compose }) });
      const { user } = parse(outputs.kubeconfig?.value).users[0];
      const { resources } = (await stack.exportStack()).deployment;
      const { parts } = resources.find(({ type }) => type === "pulumi:pulumi:Stack").outputs;
      assert.equal(parts.cluster.endpoint, outputs.endpoint?.value);
      const inClear = JSON.stringify(parts, (key, value) => (key === "plaintext" ? undefined : value));
      assert.ok(!inClear.includes(user["client-key-data"]));
    });
    assert.deepEqual(errors, []);
  });

  it("change nothing in a running cluster if one of them is missing", async () => {
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 2 } } }));
    const mark = site.mark();
    assert.match((await up(withoutAddons)).join(), /compose must create PlatformAddons/);
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => /create|delete|uninstall/.test(kind)),
      [],
    );
    assert.equal(vms(), 2);
  });

  it("have the guards of `program`", async () => {
    site.edit("luna", (config) => Object.assign(config, { protect: true }));
    const compose = (plan) => new PlatformAddons(plan.name, { plan, cluster: nodesOf(plan) });
    const errors = await withPulumi(site, "luna", (stack, options) => {
      stack.workspace.program = () => program({ folder, compose });
      return stack.destroy({ ...options, runProgram: true });
    });
    assert.match(errors.join(), /luna is protected and was not destroyed/);
    site.edit("luna", (config) => Object.assign(config, { network: { mode: "vlan", primaryFamily: "ipv4" } }));
    await assert.rejects(site.succeed("up luna --only"), /network\.primaryFamily: cannot change/);
    assert.equal(vms(), 2);
  });
});
