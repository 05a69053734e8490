/** Edits after which another controller would delete the user's objects, or leave its own behind. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/certificates.ts";
import { oneNodeSite } from "../support/common-sites.ts";
import { TestRepository } from "../support/repository.ts";
import type { TestSite } from "../support/site.ts";

describe("an edit of an add-on", function () {
  this.timeout(900_000);
  let site: TestSite;
  const setAddons = (more: object) => site.edit("luna", ({ addons }) => Object.assign(addons, more));
  const up = async (expected: number): Promise<string> => {
    const { code, text } = await runCommand(site, "up luna --only --yes");
    assert.equal(code, expected, text);
    return text;
  };
  beforeEach(async () => {
    site = oneNodeSite();
    await site.deploy("luna");
  });
  afterEach(() => site.remove());

  it("names the domain that external-dns abandons, once", async () => {
    const withDomains = (...domains: string[]) => {
      setAddons({ "external-dns-pihole": { settings: { url: "http://192.0.2.2", domains, sources: ["service"] } } });
      return up(0);
    };
    assert.doesNotMatch(await withDomains("example.net", "example.org"), /no longer updates/);
    assert.match(await withDomains("example.net"), /no longer updates or deletes its records in example\.org,/);
    assert.doesNotMatch(await up(0), /no longer updates/);
  });

  const finalizers = JSON.stringify({ metadata: { finalizers: ["resources-finalizer.argocd.argoproj.io"] } });
  for (const [engine, folder, adoption] of [
    ["flux", "clusters/luna/flux/platform", "true"],
    ["argocd", "clusters/luna/apps", `kubectl patch application apps -n argocd --type merge --patch '${finalizers}'`],
  ]) {
    it(`disconnects ${engine} from Git after the printed patch, which keeps the user's namespace`, async () => {
      const repository = new TestRepository(join(site.folder, ".orrery/lab/repositories"));
      repository.push({ [`${folder}/shop.yaml`]: "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: shop\n" });
      setAddons({ [engine]: { settings: { repository: { url: TestRepository.url } } } });
      await up(0);
      await byHand(site, "luna", async ({ shell, settle }) => {
        await shell(adoption);
        await settle();
      });
      setAddons({ [engine]: engine === "flux" });
      const refusal = await up(1);
      const [patch] = /kubectl patch .*\}'/.exec(refusal) ?? assert.fail(refusal);
      await byHand(site, "luna", ({ shell }) => shell(patch));
      await up(0);
      await byHand(site, "luna", async ({ api, settle }) => {
        await settle();
        assert.ok(api.get("v1", "Namespace", "shop"));
      });
    });
  }
});
