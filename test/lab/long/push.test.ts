import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { findDrift } from "../../../src/cli/drift/find-drift.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { renderCommand } from "../../../src/features/gitops/cli/render-command.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("a cluster whose add-ons only Git manages", function () {
  this.timeout(1_800_000);
  const site = new TestSite(["shared", "x"], "../test/lab/cases/merged-version-never-reaches-git");
  const repository = join(site.folder, ".orrery/lab/repositories/git.example.net/clusters.git");
  const request = { lab: true, json: true, folder: site.folder };
  const setAddons = (addons: object) => site.edit("x", (config) => Object.assign(config.addons, addons));
  const find = (key: string) => Object.values(site.world().parts.kubernetes.clusters)[0].objects[key];
  const versionOf = (addon: string) => find(`Application.argoproj.io/argocd/${addon}`)?.spec.source.targetRevision;
  const fileOf = (addon: string) => `clusters/x/apps/platform/${addon}.yaml`;
  const push = async () => (await site.succeed("up x --only --push")).x.git.pushed.map(({ files }) => files);

  after(() => site.remove());

  it("renders any correction while the cluster does not exist", async () => {
    const render = () =>
      renderCommand({ ...request, verb: "render", stack: "x", to: join(site.folder, "draft") }, site.folder);
    setAddons({ "cert-manager": { delivery: "argocd" } });
    await render();
    setAddons({ "cert-manager": true });
    await assert.rejects(render(), /cannot change the delivery/);
    await site.succeed("up shared");
    assert.deepEqual((await render()).removed, [fileOf("cert-manager")]);
    setAddons({ "cert-manager": false });
  });

  it("comes up from an empty repository", async () => {
    const { x } = await site.succeed("up x --push");
    assert.equal(versionOf("reloader"), "2.2.16");
    assert.equal(x.summary.platform.state, "healthy");
  });

  it("only follows another branch once that has its files", async () => {
    site.edit("x", (config) => Object.assign(config.addons.argocd.settings.repository, { revision: "deployed" }));
    const { failure } = (await site.run("up x --only")).stacks[0];
    assert.match(String(failure?.causes[0].message), /deletes the .*Application reloader.*`move-\w+: true` under/);
    await assert.rejects(push(), /Application reloader.*first copy all files/);
    execFileSync("git", ["--git-dir", repository, "branch", "deployed", "HEAD"]);
    assert.deepEqual(await push(), []);
    execFileSync("git", ["--git-dir", repository, "symbolic-ref", "HEAD", "refs/heads/deployed"]);
  });

  it("reports a merged version that Git lacks", async () => {
    setAddons({ reloader: { delivery: "argocd", chart: { version: "2.2.17" } } });
    const behind = /Git is behind the stack file \(\S+reloader.yaml\).*up x --push/;
    for (const line of ["up x --only", "status x"]) assert.match((await site.succeed(line)).x.warnings.join(), behind);
    const options = { display: () => silent, stop: neverStopped };
    const drift = await findDrift({ ...request, stacks: ["x"], only: true, parallel: 1 }, options);
    assert.match(drift.undeployed.join(), behind);
  });

  it("pushes no upgrade if an add-on fails at the end of `up`, and deploys it with the next run", async () => {
    // On a single node, Helm waits for no pod of Cilium.
    setAddons({ cilium: { values: { hubble: { tls: { server: { existingSecret: "gone" } } } }, timeoutSeconds: 60 } });
    const failed = await site.run("up x --only --push", silent, { previewFirst: false });
    assert.match(renderOutcome(failed, site.folder), /not pushed to \S+\s+\S+reloader.yaml.*secret "gone" not found/s);
    setAddons({ cilium: undefined });
    assert.deepEqual(await push(), [[fileOf("reloader")]]);
    assert.equal(versionOf("reloader"), "2.2.17");
  });

  it("neither renders nor pushes a change that `up` refuses", async () => {
    setAddons({ reloader: false, "cert-manager": { delivery: "argocd" } });
    site.edit("x", (config) => Object.assign(config, { controlPlanes: { count: 1, diskGiB: 20 } }));
    const to = join(site.folder, "git");
    execFileSync("git", ["clone", "--quiet", repository, to]);
    await assert.rejects(
      renderCommand({ ...request, verb: "render", stack: "x", to }, site.folder),
      /disk.*Nothing was written/s,
    );
    const [x] = (await site.run("up x --only --push")).stacks;
    assert.deepEqual([x.result, x.git.pushed], ["failed", []]);
    site.edit("x", (config) => Object.assign(config, { controlPlanes: { count: 1 } }));
  });

  it("passes the review of a removal, pushes that before `up`, and an addition after it", async () => {
    const { x } = await site.succeed("preview x --only --push");
    assert.deepEqual([x.refusals, x.git.outdated], [undefined, [fileOf("cert-manager"), fileOf("reloader")]]);
    assert.deepEqual(await push(), [[fileOf("reloader")], [fileOf("cert-manager")]]);
    assert.equal(versionOf("reloader"), undefined);
    assert.ok(find("Deployment.apps/cert-manager/cert-manager"));
  });

  it("keeps the volume of a user's add-on whose namespace stays", async () => {
    const [metadata, labels] = [{ name: "shop", namespace: "default" }, { app: "shop" }];
    const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    const pod = {
      containers: [{ name: "shop", image: "example.net/shop:1" }],
      volumes: [{ name: "data", persistentVolumeClaim: { claimName: "shop" } }],
    };
    const manifests = [
      { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: claim },
      {
        apiVersion: "apps/v1",
        kind: "Deployment",
        metadata,
        spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
      },
    ];
    setAddons({
      openebs: { settings: { defaultClass: true } },
      shop: { delivery: "argocd", namespace: "default", manifests },
    });
    await push();
    setAddons({ shop: undefined });
    await assert.rejects(push(), /cannot delete PersistentVolumeClaim shop.*default\/shop/);
  });
});
