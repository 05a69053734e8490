import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { twoNodeSite } from "../support/common-sites.ts";
import { TestRepository } from "../support/repository.ts";

describe("the reclaim policy Retain of an add-on that Git delivers, in the lab", () => {
  const site = twoNodeSite();
  after(() => site.remove());
  const argocd = { settings: { repository: { url: TestRepository.url, takesOver: true } } };
  const setPolicy = (reclaimPolicy: string) =>
    site.edit("luna", (config) => {
      config.addons = { argocd, openebs: { delivery: "argocd", settings: { defaultClass: true, reclaimPolicy } } };
    });
  const policies = () =>
    Object.values(site.world().parts.kubernetes.clusters)
      .flatMap(({ objects }) => Object.values(objects))
      .flatMap(({ kind, spec }) => (kind === "PersistentVolume" ? spec.persistentVolumeReclaimPolicy : []));

  it("reaches the existing volumes with `render`", async () => {
    setPolicy("Delete");
    await site.succeed("up luna --push");
    await site.pass(130);
    await byHand(site, "luna", ({ api, settle }) => {
      const metadata = { name: "data", namespace: "default" };
      api.apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: {} });
      return settle();
    });
    assert.deepEqual(policies(), ["Delete"]);
    const clone = join(site.folder, "clone");
    const remote = join(site.folder, ".orrery/lab/repositories", TestRepository.url.replace("https://", ""));
    execFileSync("git", ["clone", "--quiet", remote, clone]);
    setPolicy("Retain");
    await runCommand(site, 0, "render", "luna", "--to", clone);
    assert.deepEqual(policies(), ["Retain"]);
  });
});
