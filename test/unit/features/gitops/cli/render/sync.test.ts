import assert from "node:assert/strict";
import { unappliedFiles } from "../../../../../../src/features/gitops/cli/render/live-guards.ts";
import { changesBeforeUp } from "../../../../../../src/features/gitops/cli/render/push-order.ts";
import { unsynced } from "../../../../../../src/features/gitops/operations/git-sync.ts";
import { repositoryPart } from "../../../../../../src/features/gitops/plan/git-repository.ts";
import { planCluster } from "../../../../../../src/program/plan/plan.ts";
import { managementSite } from "../../../../guards/management-site.ts";

describe("the files of a downstream cluster in Git", () => {
  const cluster = planCluster("sol", managementSite({ delivery: "git" }));
  const part = repositoryPart(cluster.facts, cluster.addons, cluster);
  const plan = { ...cluster, part, earlier: part.files };
  const path = "clusters/sol/apps/downstream/media.yaml";
  const isEarly = (text?: string, hasWaits = false) =>
    changesBeforeUp(plan, new Map([[path, text]]), hasWaits).has(path);

  it("change after `up`, which creates their templates", () => assert.equal(isEarly("new"), false));
  it("change before `up` retries a replacement", () => assert.equal(isEarly("reverted", true), true));
  it("are deleted before `up` deletes their credentials", () => assert.equal(isEarly(), true));

  it("are only exempt from the guards if the cluster is known not to exist", async () => {
    assert.ok((await unappliedFiles(plan, { hasSecrets: false })).includes(path));
    assert.deepEqual(await unappliedFiles(plan, { hasSecrets: true }), []);
  });
});

describe("the wait for a sync", () => {
  const url = "https://git.example.net/clusters.git";
  const clone = { name: "git.example.net/clusters", hasSameFiles: async (commit: string) => commit === "new" };
  const goal = { folders: [], read: [], applied: ["apps/platform/a.yaml"], leaving: [] };
  const missing = async (lists: Record<string, object[]>, wanted = goal) =>
    (
      await unsynced(async (_, type) => JSON.stringify({ items: lists[type.split(".")[0]] ?? [] }), clone, wanted)
    ).join();
  const application = (name: string, key: string, revision: string, status: string) => ({
    apiVersion: "argoproj.io/v1alpha1",
    kind: "Application",
    metadata: { name },
    spec: { source: { repoURL: url, path: "apps", directory: { [key]: "{platform/*,downstream/*}" } } },
    status: { sync: { status, revision }, resources: [{ status }] },
  });

  it("follows the Application of the add-ons, and not that of the user", async () => {
    const apps = application("apps", "exclude", "old", "OutOfSync");
    const at = (revision: string, status: string) =>
      missing({ applications: [apps, application("platform", "include", revision, status)] });
    assert.match(await at("old", "Synced"), /platform has not read the commit/);
    assert.match(await at("new", "OutOfSync"), /platform has not applied the commit/);
    assert.equal(await at("new", "Synced"), "");
    assert.match(await missing({ applications: [apps] }), /no Application or Kustomization reads/);
  });

  it("ends when the last file of a folder is deleted", async () => {
    const platform = application("platform", "include", "new", "Unknown");
    platform.status.conditions = [{ type: "ComparisonError", message: "apps: app path does not exist" }];
    const lists = { applications: [platform] };
    assert.equal(await missing(lists, { ...goal, read: goal.applied, applied: [] }), "");
    assert.match(await missing(lists), /app path does not exist/);
  });

  it("names the error of Flux", async () => {
    const metadata = { name: "flux-system" };
    const at = (status: object) =>
      missing({
        gitrepositories: [{ metadata, spec: { url } }],
        kustomizations: [
          {
            apiVersion: "kustomize.toolkit.fluxcd.io/v1",
            kind: "Kustomization",
            metadata,
            spec: { path: "./apps", sourceRef: metadata },
            status: { lastAttemptedRevision: "main@sha1:new", ...status },
          },
        ],
      });
    assert.match(
      await at({ conditions: [{ type: "Ready", status: "False", message: "denied" }] }),
      /not applied the commit: denied/,
    );
    assert.equal(await at({ lastAppliedRevision: "main@sha1:new" }), "");
  });
});
