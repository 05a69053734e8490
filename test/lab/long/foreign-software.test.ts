import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { storedIn } from "../../../src/cli/state/format.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { renderStack } from "../../../src/features/gitops/cli/render/render-stack.ts";
import { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { World } from "../../../src/lab/world/world.ts";
import { ownershipQuestion } from "../../../src/program/guards/owners/ownership.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import { writeAtomically } from "../../../src/util/write-atomically.ts";
import { configOf, factsOf } from "../../unit/addons/facts.ts";
import { startForeignMetal } from "../support/foreign-metal.ts";
import { importOf } from "../support/import.ts";
import { fluxBootstrap, installByHand, photos } from "../support/other-tools.ts";
import { TestRepository } from "../support/repository.ts";
import { TestSite } from "../support/site.ts";

describe("an imported cluster that already runs Flux and Longhorn", function () {
  this.bail(true);
  this.timeout(1_200_000);
  const site = new TestSite(["shared"]);
  const { url } = TestRepository;
  let repository: TestRepository;
  after(() => site.remove());

  const objects = () => Object.values(site.world().parts.kubernetes?.clusters ?? {})[0].objects;
  const enable = (addons: object, more: object = {}) =>
    site.edit("home", (config) => Object.assign(config, { addons: { ...(config.addons as object), ...addons } }, more));
  const refusalOf = async (verb: string): Promise<string> => {
    const { stacks } = await site.run(`${verb} home --only`, undefined, { previewFirst: false });
    return (stacks[0].failure ?? assert.fail(`${verb} succeeded`)).causes.map(({ message }) => message).join();
  };
  const longhorn = /Helm release longhorn-system\/longhorn \(chart longhorn 1\.9\.2\)/;

  before(async () => {
    await site.deploy("shared");
    const officialExtensions = ["siderolabs/iscsi-tools", "siderolabs/util-linux-tools"];
    const schematic = { customization: { systemExtensions: { officialExtensions } } };
    const address = "192.168.1.50";
    const talosconfig = await startForeignMetal(site, [
      { role: "controlplane", address, schematic, patches: [] },
      { role: "worker", address: "192.168.1.60", schematic, patches: [] },
    ]);
    await importOf(site, "home", { talosconfig, nodes: [address] });
    repository = new TestRepository(join(site.folder, ".orrery/lab/repositories"));
    repository.push(photos);
    site.changeWorld((state) => {
      const [cluster] = Object.values(state.parts.kubernetes?.clusters ?? {});
      const api = new ClusterApi(new World(state, () => undefined), cluster);
      for (const addon of planAddons(configOf({ addons: { flux: true, longhorn: true } }), factsOf("sol")).addons) {
        if (addon.name === "flux") installByHand(api, addon);
        if (addon.name === "longhorn") installByHand(api, addon, { release: "longhorn", version: "1.9.2" });
      }
      for (const object of fluxBootstrap(url)) api.apply(object);
    });
  });

  it("names both in the preview", async () => {
    enable({ flux: { settings: { repository: { url } } }, reloader: { delivery: "flux" }, longhorn: true });
    const refusal = await refusalOf("preview");
    assert.match(refusal, /Kustomization flux-system\/flux-system.*add delivery:flux to provided/s);
    assert.match(refusal, longhorn);
  });

  it("gets an add-on from its own Flux, which keeps its application", async () => {
    enable({ flux: false, longhorn: false }, { provided: ["cni", "delivery:flux"] });
    const to = join(site.folder, "gitops");
    for (const [path, text] of Object.entries(photos)) writeAtomically(join(to, path), text);
    renderStack({ stack: "home", to } as never, site.folder);
    repository.pushFolder(to);
    await site.succeed("up home --only");
    assert.ok(objects()["Deployment.apps/reloader/reloader"]);
    assert.ok(objects()["PersistentVolumeClaim./photos/library"]);
    assert.equal(objects()["Kustomization.kustomize.toolkit.fluxcd.io/flux-system/flux-system"].spec.path, "./home");
  });

  it("only imports its own add-ons after the state is lost", async () => {
    enable({ longhorn: true });
    rmSync(join(site.folder, ".orrery/lab/state/.pulumi/stacks/orrery/home.json"));
    const mark = site.mark();
    const { warnings } = await importOf(site, "home");
    for (const text of [warnings.join(), await refusalOf("up")]) {
      assert.match(text, longhorn);
      assert.doesNotMatch(text, /reloader/);
    }
    assert.deepEqual([...site.recordsSince(mark, "helm.install"), ...site.recordsSince(mark, "helm.upgrade")], []);
  });

  it("checks before the first object if Kubernetes did not answer during planning", async () => {
    // The plan asks for existing namespaces, and then for takeovers.
    const get = { kind: "error", provider: "kubectl", operation: "get" } as const;
    const faults = [
      { ...get, argument: "orrery-state" },
      { ...get, times: 2 },
    ];
    const { stacks } = await site.run("up home --only", undefined, { faults });
    const [{ resource, message }] = stacks[0].failure?.causes ?? assert.fail();
    assert.equal(resource, "Namespace home-namespace-longhorn-system");
    assert.match(message, longhorn);
  });

  it("takes Longhorn over once adopt names it", async () => {
    enable({}, { adopt: ["longhorn"] });
    assert.match(await refusalOf("preview"), /set addons\.longhorn\.chart\.version to 1\.9\.2/);
    enable({ longhorn: { chart: { version: "1.9.2" } } }, { acceptRisks: { "longhorn-loses-writes": true } });
    const mark = site.mark();
    assert.match((await site.succeed("up home --only")).home.warnings.join(), longhorn);
    assert.equal(site.recordsSince(mark, "helm.install").length, 1);
  });

  it("has nothing to check in an unchanged stack", async () => {
    await site.withEngine("home", async ({ opened }) => {
      const plan = planCluster("home", readStackFiles(site.folder));
      assert.deepEqual(ownershipQuestion(plan, { resources: storedIn(opened) }).footprints, []);
    });
  });
});
