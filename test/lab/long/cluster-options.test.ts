import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Command } from "@pulumi/command/local/command.js";
import { ComponentResource } from "@pulumi/pulumi";
import { Provider } from "@pulumiverse/talos/provider.js";
import { types } from "../../../src/model/resource-types.ts";
import { chainOf, nameOf, withoutCluster } from "../../../src/model/urn.ts";
import { Cluster, type ClusterArgs, type ClusterOptions } from "../../../src/program/public.ts";
import { ProgramSite } from "../support/program-site.ts";

describe("the resource options of Cluster", () => {
  const site = new ProgramSite();
  const args: ClusterArgs = {
    id: 102,
    release: "stable",
    network: { mode: "vlan" },
    controlPlanes: { count: 1 },
    workers: { wk: { count: 2 } },
  };
  const luna = (opts: ClusterOptions = {}, more = {}, name = "luna") =>
    new Cluster(name, { ...args, ...more }, { folder: site.work, ...opts });
  const shop = (opts = {}) => new ComponentResource("shop:index:Shop", "shop", {}, opts);
  const find = (wanted: string) => site.resources().find(({ type }) => type === wanted) ?? assert.fail(wanted);
  const identities = () =>
    site
      .resources()
      .filter(({ urn, custom }) => custom && urn.includes("orrery:index"))
      .map(({ urn, id, created, resourceHooks }) => JSON.stringify([withoutCluster(urn), id, created, resourceHooks]))
      // A VM only gets this hook once its node is deployed.
      .map((identity) => identity.replace('"luna-new-disks",', ""))
      .sort();
  let first: string[];

  async function deployWithoutComponent(): Promise<void> {
    site.setConfig({ "orrery:cluster": args });
    await site.succeed("up luna");
    site.setConfig({});
  }

  before(async () => {
    await deployWithoutComponent();
    first = identities();
  });
  after(() => site.remove());

  it("refuses a replacement in the run that moves the resources into the component", async () => {
    const errors = await site.pulumi("up", luna, { replace: ["**VmLegacy::lunacp01"] });
    assert.match(errors, /lunacp01 cannot be replaced in place/);
    assert.deepEqual(identities(), first);
  });

  it("completes the move, and keeps all resources and their hooks", async () => {
    assert.equal(await site.pulumi("up", luna), "");
    assert.deepEqual(chainOf(find(types.vm).urn), [types.cluster, types.talosCluster, types.vm]);
    assert.deepEqual(identities(), first);
    assert.ok((find(types.deletionGuard).dependencies as string[]).includes(find(types.vm).urn));
  });

  it("refuses another name of the cluster, an unsupported option, and a program without the cluster", async () => {
    assert.match(await site.pulumi("up", () => luna({}, {}, "moon")), /arguments of Cluster: name: cannot change/);
    assert.match(await site.pulumi("up", () => luna({ retainOnDelete: true })), /retainOnDelete is not supported/);
    assert.match(await site.pulumi("up", () => {}), /hook "may-begin-destroy" was not registered/);
    assert.deepEqual(identities(), first);
  });

  it("takes another parent and resource name, dependencies, a provider and transforms", async () => {
    const seen = { transforms: new Set(), transformations: new Set(), ofParent: new Set() };
    const note = (set: Set<unknown>) => [({ type }) => void set.add(type)];
    const errors = await site.pulumi("up", () => {
      const opts = {
        parent: shop({ transforms: note(seen.ofParent) }),
        dependsOn: new Command("before", { addPreviousOutputInEnv: false }),
        providers: [new Provider("own")],
        aliases: [{ name: "earlier" }],
        transforms: note(seen.transforms),
        transformations: note(seen.transformations),
      };
      new Command("after", { addPreviousOutputInEnv: false }, { dependsOn: luna(opts, { name: "luna" }, "main") });
    });
    assert.equal(errors, "");
    assert.deepEqual(identities(), first);
    assert.equal(chainOf(find(types.vm).urn)[0], "shop:index:Shop");
    assert.match(String(find(types.secrets).provider), /::own::/);
    assert.match(String(find(types.cluster).dependencies), /::before$/);
    const after = site.resources().find(({ urn }) => nameOf(urn) === "after")?.dependencies as string[];
    for (const type of [types.vm, types.helmRelease]) assert.ok(after.includes(find(type).urn), type);
    for (const set of Object.values(seen)) assert.ok(set.has(types.vm));
  });

  it("removes a node of a protected cluster, but does not destroy it", async () => {
    assert.equal(await site.pulumi("up", () => luna({ protect: true })), "");
    // `recover --new-keys` deletes machines without running the program, and reads the option there.
    assert.equal(find(types.deletionGuard).outputs.protectedByComponent, true);
    const smaller = () => luna({ protect: true }, { workers: { wk: { count: 1 } } });
    assert.equal(await site.pulumi("up", smaller), "");
    const before = identities();
    assert.match(await site.pulumi("destroy", smaller), /protected/);
    assert.deepEqual([site.vmCount(), identities()], [2, before]);
  });

  it("names the program in the refusal to delete one node", async () => {
    assert.equal(await site.pulumi("up", luna), "");
    assert.equal(find(types.deletionGuard).outputs.protectedByComponent, undefined);
    const errors = await site.pulumi("destroy", luna, { target: ["**VmLegacy::lunawk01"], targetDependents: true });
    assert.match(errors, /remove it from your program/);
    assert.equal(site.vmCount(), 3);
  });

  it("destroys a cluster that has not moved into the component yet", async () => {
    await deployWithoutComponent();
    assert.equal(await site.pulumi("destroy", luna), "");
    assert.deepEqual([site.vmCount(), site.resources()], [0, []]);
  });
});

describe("a Cluster without arguments", () => {
  const site = new ProgramSite();
  after(() => site.remove());

  it("takes over from `program` with `orrery up`, and can then replace a node", async () => {
    const nodes = { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } } };
    site.setConfig({ "orrery:cluster": { id: 102, release: "stable", network: { mode: "vlan" }, ...nodes } });
    await site.succeed("up luna");
    const from = JSON.stringify(import.meta.resolve("../../../src/program/public.ts"));
    const entry = `import { Cluster } from ${from};\nexport default () => new Cluster("luna").outputs;`;
    writeFileSync(join(site.folder, "index.ts"), entry);
    await assert.rejects(site.replace("luna", "lunawk01"), /while the cluster moves to another parent/);
    assert.deepEqual((await site.run("up luna --only")).stacks[0]?.changes, []);
    const mark = site.mark();
    await site.replace("luna", "lunawk01");
    assert.equal(site.recordsSince(mark, "node.install").length, 1);
  });
});
