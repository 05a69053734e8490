/** With `takesOver`, a changed chart is pushed after `up`, which has no step for it and succeeds during an outage. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { git } from "../../support/dated-git.ts";
import { silent, TestSite } from "../support/site.ts";

describe("up --push with an unchecked chart that only Git manages", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/local-volume");
  const commits = () => git(join(site.folder, ".orrery/lab/repositories/git.example.net/clusters.git"), "for-each-ref");
  const claim = () =>
    Object.values(site.world().parts.kubernetes.clusters)[0].objects["PersistentVolumeClaim./minio/minio"];
  let [pushed, uid] = ["", ""];

  before(async () => {
    const repository = { url: "https://git.example.net/clusters.git", takesOver: true };
    const minio = { delivery: "argocd", settings: { servers: 1 } };
    site.edit("x", ({ addons }) =>
      Object.assign(addons, { argocd: { settings: { repository } }, minio, seaweedfs: false }),
    );
    await site.succeed("up x --push");
    [pushed, uid] = [commits(), claim().metadata.uid];
    // The lab only has a stand-in for this chart, which Helm cannot render. In this mode, it drops the claim.
    site.edit("x", ({ addons }) => Object.assign(addons.minio, { values: { mode: "distributed" } }));
  });
  after(() => site.remove());

  it("pushes nothing while the claims cannot be protected", async () => {
    const faults = [{ provider: "kubectl", kind: "error", argument: "persistentvolume", message: "no answer" }];
    const [{ failure }] = (await site.run("up x --only --push", silent, { faults })).stacks;
    assert.equal(commits(), pushed);
    assert.match(failure.causes[0].message, /cannot protect the claims: no answer.*again when Kubernetes answers/);
  });

  it("protects them in the next run, although the state already has the change", async () => {
    await site.succeed("up x --only --push");
    assert.notEqual(commits(), pushed);
    assert.equal(claim()?.metadata.uid, uid);
  });
});
