import assert from "node:assert/strict";
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { newestDefaults } from "../../../../../../src/config/defaults.ts";
import { planStaged, renderStack } from "../../../../../../src/features/gitops/cli/render/render-stack.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { defaultsSite } from "../../../../../support/defaults-site.ts";

describe("the defaults of rendered files", () => {
  const site = defaultsSite();
  const edit = (values = {}) =>
    site.cluster("a", {
      addons: { flux: true, "istio-base": { delivery: "flux", values } },
      acceptRisks: { "ISTIO-SECURITY-2026-011": true },
    });
  const states = async (work) => ({
    isKnown: true,
    value: await work(async (stack) => site.deployed.get(stack) ?? deployedIn(StoredResources.none)),
  });
  const newest = () => site.version("a", "istio-base", { kept: { defaults: newestDefaults } });

  async function render(given?: typeof states) {
    const request = { verb: "render", stack: "a", to: join(site.folder, "git"), json: false } as const;
    const { plan, warnings } = await planStaged(request, site.folder, given);
    renderStack(request, site.folder, plan);
    return [plan.addons.find(({ name }) => name === "istio-base")?.version, ...warnings];
  }

  beforeEach(() => edit());

  for (const release of [{ defaults: "v1.4" }, { defaults: "v1.5" }, { charts: { "istio-base": "1.29.6" } }]) {
    it(`stay those of the repository without a state: ${JSON.stringify(release)}`, async () => {
      site.release(release);
      const [version] = await render();
      site.release();
      edit({ defaultRevision: "mine" });
      assert.deepEqual(await render(), [version]);
      assert.deepEqual(await render(states), [version]);
    });
  }

  const files = () => globSync(join(site.folder, "git/**/*.yaml")).sort();
  const texts = () => files().map((file) => readFileSync(file, "utf8"));
  const records = () => texts().flatMap((text) => /^# Defaults: (.*)/m.exec(text)?.[1] ?? []);

  for (const defaults of ["v1.4", "v1.5"]) {
    it(`are only added to the files of Orrery 1.5 when those change: ${defaults}`, async () => {
      site.release({ defaults });
      await render();
      for (const file of files()) writeFileSync(file, readFileSync(file, "utf8").replace(/^# Defaults: .*\n/m, ""));
      const before = texts();
      await render();
      site.release();
      await render();
      assert.deepEqual(texts(), before);
      edit({ defaultRevision: "mine" });
      await render();
      assert.deepEqual(records(), [defaults]);
    });
  }

  it("are known from the record, although all defaults give the cluster the same files", async () => {
    site.cluster("a", { addons: { flux: true, reloader: { delivery: "flux" } } });
    site.release({ defaults: "v1.5" });
    await render();
    site.release();
    edit();
    assert.deepEqual([await render(), records()], [["1.31.4"], ["v1.5"]]);
  });

  it("are those of the state in an empty repository", async () => {
    site.up("a", { "istio-base": "1.29.6" });
    assert.deepEqual(await render(states), ["1.29.6"]);
  });

  it("are the newest before the first up of a site", async () => assert.deepEqual(await render(states), [newest()]));

  it("are the oldest, with a warning, if nothing shows them", async () => {
    assert.match(String(await render()), /^1.29.10,.*set releases.stable.defaults in Pulumi.shared.yaml/);
    assert.deepEqual(records(), []);
  });
});
