import assert from "node:assert/strict";
import { join } from "node:path";
import { renderStack } from "../../../src/features/gitops/cli/render/render-stack.ts";
import { byHand } from "../support/by-hand.ts";
import { TestRepository } from "../support/repository.ts";
import { TestSite } from "../support/site.ts";

describe("downstream machines from files that were rendered before `shared` had pinned their installer", function () {
  this.timeout(900_000);
  const site = new TestSite(["shared", "sol"]);
  after(() => site.remove());

  async function controlPlanes(): Promise<string> {
    let text = "";
    await byHand(site, "sol", async ({ api, settle }) => {
      await settle();
      text = JSON.stringify(api.all("taloscontrolplanes.controlplane.cluster.x-k8s.io").map(({ spec }) => spec));
    });
    return text;
  }

  it("keep their configuration in `up --push`", async () => {
    site.edit("sol", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, overrides: {} });
      config.addons = {
        argocd: { settings: { repository: { url: TestRepository.url } } },
        ...{ "cert-manager": true, "cluster-api-operator": true, "external-secrets": true, sveltos: true },
      };
      config.downstream = {
        delivery: "git",
        proxmox: { url: "https://pve01.example.net:8006" },
        clusters: { media: { id: 1, workers: 1, bootTimeoutSeconds: 120 } },
      };
    });
    const to = join(site.folder, "checkout");
    renderStack({ verb: "render", stack: "sol", to, json: false }, site.folder);
    new TestRepository(join(site.folder, ".orrery/lab/repositories")).pushFolder(to);
    await site.succeed("up sol");
    const before = await controlPlanes();
    assert.match(before, /installer/);
    assert.doesNotMatch(before, /installer\S*@sha256/);
    const { sol } = await site.succeed("up sol --push");
    assert.equal(await controlPlanes(), before);
    assert.doesNotMatch(String(sol?.warnings), /without a digest/);
  });
});
