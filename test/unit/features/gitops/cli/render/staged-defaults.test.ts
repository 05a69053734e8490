import assert from "node:assert/strict";
import { globSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { changesBeforeUp } from "../../../../../../src/features/gitops/cli/render/push-order.ts";
import { planStaged, renderStack } from "../../../../../../src/features/gitops/cli/render/render-stack.ts";
import { changesIn } from "../../../../../../src/features/gitops/cli/render/write.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { defaultsSite } from "../../../../../support/defaults-site.ts";

describe("new defaults in the files of a cluster that waits for staging", () => {
  const site = defaultsSite();
  const states = async (work) => ({
    isKnown: true,
    value: await work(async (stack) => site.deployed.get(stack) ?? deployedIn(StoredResources.none)),
  });
  const unknown = async () => ({ isKnown: false, reason: "no backend" });

  function edit(storageGiB: number, values: object = { after: "a" }, rook: object = {}): void {
    const addons = {
      flux: true,
      openebs: { settings: { defaultClass: true } },
      seaweedfs: { delivery: "flux", settings: { storageGiB } },
      "rook-ceph": { delivery: "flux", ...rook },
    };
    site.cluster("b", { addons, acceptRisks: { "CVE-2026-54917": true }, ...values });
  }

  async function render(given: unknown = states) {
    const request = { verb: "render", stack: "b", to: join(site.folder, "git"), json: false } as const;
    const { plan, warnings } = await planStaged(request, site.folder, given);
    renderStack(request, site.folder, plan);
    const text = Object.values(plan.part.files).join();
    return { has: [/chrislusf\/seaweedfs:([\d.]+)/.exec(text)?.[1], text.includes("kind: Driver")], warnings };
  }

  function up(): void {
    for (const stack of ["a", "b"]) site.up(stack);
    site.deployed.get("b").release.published = { fileIds: {} };
  }

  beforeEach(async () => {
    site.cluster("a", {});
    edit(10);
    up();
    await render();
    site.release({ defaults: "v1.5" });
  });

  it("wait, even if the states are unknown or empty", async () => {
    assert.deepEqual((await render()).has, ["4.18", false]);
    const { has, warnings } = await render(unknown);
    assert.deepEqual(has, ["4.18", false]);
    assert.match(String(warnings), /these files keep the defaults v1.4, because .*no backend/);
    site.deployed.clear();
    assert.deepEqual((await render()).has, ["4.18", false]);
  });

  it("stay once they are rendered, although the state lacks them", async () => {
    site.release({ defaults: "v1.5", imageTags: { seaweedfs: "4.99" } });
    edit(10, {});
    await render();
    edit(20);
    assert.deepEqual((await render()).has, ["4.99", true]);
    assert.deepEqual((await render(unknown)).has, ["4.99", true]);
  });

  it("stay in Git ahead of the state while even newer ones wait, although those have the same files", async () => {
    edit(10, {});
    await render();
    site.release({ defaults: "next" });
    edit(20);
    assert.deepEqual((await render()).has, ["4.55", true]);
    site.release({ defaults: "v1.5", kubernetes: "1.35.5" });
    edit(30);
    assert.deepEqual((await render()).has, ["4.55", true]);
  });

  it("reach an add-on that moves to Git after a raise that has changed no file", async () => {
    const move = (delivery: string) =>
      site.cluster("b", {
        after: "a",
        addons: { flux: true, reloader: { delivery: "flux" }, "external-secrets": { delivery } },
      });
    rmSync(join(site.folder, "git"), { recursive: true });
    move("direct");
    site.release({ defaults: "v1.4" });
    await render(unknown);
    site.release({ defaults: "v1.5" });
    await render(unknown);
    move("flux");
    assert.deepEqual((await render(unknown)).warnings, []);
    const [file] = globSync(join(site.folder, "git/**/external-secrets.yaml"));
    assert.match(readFileSync(file, "utf8"), /2\.15\.0/);
  });

  it("are recorded by the push after `up`, with the files that have them", async () => {
    const flux = { settings: { repository: { url: "https://git.example.net/clusters.git", takesOver: true } } };
    site.cluster("b", { addons: { flux, "external-secrets": { delivery: "flux" } } });
    rmSync(join(site.folder, "git"), { recursive: true });
    site.release({ defaults: "v1.4" });
    await render();
    site.release({ defaults: "v1.5" });
    const request = { verb: "render", stack: "b", to: join(site.folder, "git"), json: false } as const;
    const { plan } = await planStaged(request, site.folder, states);
    const changes = changesIn(request.to, plan.part);
    assert.deepEqual([changes.size, changesBeforeUp(plan, changes).size], [2, 0]);
  });

  it("keep a rendered tag with a digest", async () => {
    site.release({ defaults: "v1.5", imageTags: { seaweedfs: `4.99@sha256:${"1".repeat(64)}` } });
    edit(10, {});
    await render();
    edit(20);
    assert.deepEqual((await render()).has, ["4.99", true]);
  });

  it("stay when the release begins to name the deployed ones", async () => {
    edit(10, {});
    up();
    site.release();
    up();
    const { has } = await render();
    site.release({ defaults: "v1.5" });
    edit(20);
    assert.deepEqual((await render()).has, has);
  });

  it("keep the step of an upgrade path that is already rendered", async () => {
    site.release({ defaults: "v1.5", charts: { "rook-ceph": "v1.19.11" } });
    edit(10, {});
    const { has } = await render();
    edit(20);
    assert.deepEqual((await render()).has, has);
  });

  it("cause a warning if a named image cannot wait", async () => {
    site.release({ imageTags: { seaweedfs: "4.99" } });
    assert.deepEqual((await render()).has, ["4.18", false]);
    assert.match(String((await render(unknown)).warnings), /image seaweedfs gets 4.99 without waiting/);
  });

  it("cannot be reverted at the cost of Rook's drivers", async () => {
    edit(10, {});
    await render();
    site.release({
      defaults: "v1.4",
      imageTags: { seaweedfs: "4.18" },
      charts: { "rook-ceph": site.version("b", "rook-ceph") },
    });
    await assert.rejects(render(), /the CSI drivers are missing/);
    edit(10, {}, { chart: { allowBreaking: true } });
    await render();
    edit(20, {});
    await render();
  });
});
