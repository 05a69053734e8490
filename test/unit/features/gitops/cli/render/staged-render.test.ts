import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { planStaged } from "../../../../../../src/features/gitops/cli/render/render-stack.ts";
import { changesIn, writePart } from "../../../../../../src/features/gitops/cli/render/write.ts";
import { observe } from "../../../../../../src/model/observation.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { testCluster, testShared } from "../../../../../support/site.ts";
import { managementSite } from "../../../../guards/management-site.ts";

describe("an add-on that runs in production, but has no file yet", () => {
  it("keeps its version until staging has run the new one", async () => {
    const argocd = { settings: { repository: { url: "https://git.example.net/clusters.git" } } };
    const sol = testCluster({ after: "luna", addons: { argocd, reloader: { delivery: "argocd" } } });
    const files = { shared: testShared(), clusters: { sol } };
    const outputs = () => ({ addons: [{ name: "reloader", version: "2.2.1" }] });
    const states = (work) => observe(() => work(async () => ({ ...deployedIn(StoredResources.none), outputs })));
    const to = join(import.meta.dirname, "missing");
    const { plan } = await planStaged({ verb: "render", stack: "sol", to, json: false, files }, to, states);
    assert.match(plan.part.files["clusters/sol/apps/platform/reloader.yaml"], /targetRevision: "?2\.2\.1\b/);
  }).timeout(60_000);
});

describe("a new release for downstream clusters in Git", function () {
  this.timeout(60_000);

  async function changedFiles(settings: object): Promise<string[]> {
    const to = mkdtempSync(join(tmpdir(), "orrery-render-"));
    const files = managementSite({ delivery: "git", talosForm: "release" }, {}, settings);
    const { releases } = files.shared;
    const release = { ...releases.stable, since: "2025-01-01T00:00:00Z", published: { fileIds: {} } };
    const states = (work) => observe(() => work(async () => ({ ...deployedIn(StoredResources.none), release })));
    const plan = async () =>
      (await planStaged({ verb: "render", stack: "sol", to, json: false, files }, to, states)).plan.part;
    try {
      writePart(to, await plan());
      releases.stable = { ...releases.stable, kubernetes: release.kubernetes.replace(/\d+$/, "99") };
      return [...changesIn(to, await plan()).keys()];
    } finally {
      rmSync(to, { recursive: true });
    }
  }

  it("changes their files", async () => assert.match((await changedFiles({})).join(), /media\.yaml/));
  it("waits for staging", async () => assert.deepEqual(await changedFiles({ after: "luna" }), []));
  it("waits for canaries", async () =>
    assert.deepEqual(await changedFiles({ rollout: { canaries: ["solwk01"] } }), []));
});
