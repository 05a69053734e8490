import assert from "node:assert/strict";
import { globSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectFolder } from "../../../src/setup/places.js";
import { runCommand } from "../support/command-line.ts";
import { importOf } from "../support/import.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { addBucket } from "../support/recovery-site.ts";
import { TestSite } from "../support/site.ts";

/** Schematics stand for any resource outside of Kubernetes. Each contact in the stack file adds one. */
const entry = `import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
import { Schematic } from "@pulumiverse/talos/imagefactory/schematic.js";
import { Network, PlatformAddons, program, TalosCluster, TalosImage } from ${JSON.stringify(join(projectFolder, "src/program/public.ts"))};
const own = (name, dependsOn) => new Schematic(name, { schematic: "customization: {}" }, { dependsOn });
function compose(plan) {
  const dependsOn = plan.settings.contacts.map((name) => own(name));
  const image = new TalosImage(plan.name, { plan });
  const network = new Network(plan.name, { plan }, { dependsOn });
  const cluster = new TalosCluster(plan.name, { plan, image, network }, { dependsOn });
  const platform = new PlatformAddons(plan.name, { plan, cluster }, { dependsOn: [cluster, own("between", cluster)] });
  new Namespace("shop", { metadata: { name: "shop" } }, { provider: platform.kubernetes, dependsOn: platform, deletedWith: cluster });
  return { cilium: platform.addons.find(({ name }) => name === "cilium").version };
}
export default () => program({ folder: import.meta.dirname, compose });`;

describe("components that wait for a user's own resources", function () {
  this.timeout(600_000);
  const site = new TestSite();
  const setRelease = (versions) => site.edit("shared", ({ releases }) => Object.assign(releases.stable, versions));
  const loseControlPlane = () => withLab(site, ({ env }) => stopVms(env, ["lunacp01"], "delete"));
  let key: string;

  before(async () => {
    key = await addBucket(site);
    setRelease({ kubernetes: "1.34.3", cilium: "1.18.4", gatewayApi: "1.3.0" });
    site.edit("luna", (config) =>
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons: {} }),
    );
    for (const name of ["node_modules", "package.json"])
      symlinkSync(join(projectFolder, name), join(site.folder, name));
    writeFileSync(join(site.folder, "index.ts"), entry);
    await site.succeed("up");
  });
  after(() => site.remove());

  it("are recovered from a snapshot, and upgraded with Cilium first", async () => {
    await runCommand(site, 0, "backup", "luna");
    await loseControlPlane();
    setRelease({ kubernetes: "1.35.12", cilium: "1.19.11", gatewayApi: "1.4.1" });
    const { clusters } = await runCommand(site, 0, "recover", "--key", key);
    assert.equal(clusters[0].etcd, "latest");
  });

  it("replace a node while such a resource is new", async () => {
    site.edit("luna", ({ contacts }) => contacts.push("new@example.net"));
    await site.replace("luna", "lunawk01");
  });

  it("are imported", async () => {
    for (const file of globSync(join(site.folder, ".orrery/lab/state/.pulumi/stacks/*/luna.*"))) rmSync(file);
    await importOf(site, "luna", { talosconfig: join(site.folder, ".orrery/lab/luna/talosconfig") });
    await site.succeed("up luna --only");
  });

  it("are destroyed while Kubernetes is down", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01"]));
    await site.succeed("destroy luna");
    assert.deepEqual(site.world().parts.proxmox.vms, {});
  });
});
