import assert from "node:assert/strict";
import { compare, type UpdateKind } from "../../../../src/cli/outdated/outdated.ts";
import { outdatedText } from "../../../../src/cli/outdated/text.ts";
import { newestDefaults } from "../../../../src/config/defaults.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { defaultsSite } from "../../../support/defaults-site.ts";
import { stateOf } from "../../../support/stored-state.ts";

describe("outdated and the defaults", () => {
  const site = defaultsSite();
  const release = () => readStackFiles(site.folder).shared.releases.stable;
  const istio = (stack = "a") => site.version(stack, "istio-base");
  const newest = () => site.version("a", "istio-base", { kept: { defaults: newestDefaults } });
  const down = () => Promise.reject(new Error("no Internet"));

  function run(update?: UpdateKind, { published = undefined, unreadable = new Map() } = {}) {
    const files = readStackFiles(site.folder);
    const stacks = Object.keys(files.clusters);
    const sources = { talos: down, kubernetes: down, chart: published ? async () => published : down };
    const survey = { project: site.folder, files, stacks, deployed: site.deployed, programs: [], sources, unreadable };
    return compare(survey, Object.fromEntries(["shared", ...stacks].map((stack) => [stack, site.text(stack)])), update);
  }

  beforeEach(() => {
    for (const stack of ["a", "b"]) {
      site.cluster(stack, { addons: { "istio-base": true } });
      site.up(stack);
    }
  });

  it("lists what they change, and why it matters, without Internet", async () => {
    const text = outdatedText(await run());
    assert.ok(text.includes(`defaults: v1.4; ${newestDefaults} changes:\n  istio-base 1.29.10 -> ${newest()}\n`), text);
    assert.match(text, /warning: add-on istio-base: version 1.29.10 .*set releases.stable.charts.istio-base to 1.30/);
    assert.match(text, /add --update deployed/);
  });

  it("records what is deployed, so that a plan without the state has the same versions", async () => {
    for (const stack of ["a", "b"]) site.up(stack, { "istio-base": "1.29.6" });
    assert.equal((await run("deployed")).ok, true);
    assert.deepEqual([release().defaults, release().charts], ["v1.4", { "istio-base": "1.29.6" }]);
    assert.deepEqual((await run("deployed")).changes, []);
    site.deployed.clear();
    assert.equal(newest(), "1.29.6");
  });

  it("warns about the image of OpenBAO's chart, and records no tag that would change it", async () => {
    const openebs = { settings: { defaultClass: true } };
    site.cluster("a", { addons: { "cert-manager": true, openebs, openbao: { settings: { replicas: 1 } } } });
    site.up("a", { openbao: "0.29.2" });
    assert.match(outdatedText(await run()), /image openbao: version 2.6.2 lacks/);
    site.up("a", { openbao: "0.29.6" });
    const urn = `urn:pulumi:a::orrery::${types.platformAddons}$kubernetes:helm.sh/v3:Release::openbao`;
    const outputs = { name: "openbao", version: "0.29.6", values: { server: {} } };
    const resources = stateOf({ [urn]: { type: types.helmRelease, outputs } });
    Object.assign(site.deployed.get("a") ?? {}, { resources });
    assert.match(
      String((await run("deployed")).skipped),
      /openbao was not written, because a has 2.6.3 from the chart/,
    );
    assert.equal(release().imageTags, undefined);
  });

  it("records no version in which the clusters differ", async () => {
    site.up("b", { "istio-base": "1.29.6" });
    const { ok, skipped } = await run("deployed");
    assert.deepEqual([ok, istio("a"), istio("b")], [false, "1.29.10", "1.29.6"]);
    assert.match(String(skipped), /istio-base was not written, because a has 1.29.10, b has 1.29.6/);
  });

  it("raises a chart along its upgrade path, at the pace of the slowest cluster", async () => {
    const goal = newest();
    site.release({ charts: { "istio-base": "1.28.1" } });
    for (const stack of ["a", "b"]) site.up(stack);
    const published = ["1.29.1", "1.29.10", "1.30.10", "1.31.6", "1.32.1", "1.40.0"];
    assert.match(outdatedText(await run("defaults", { published })), /1.28.1 -> 1.29.10 .*run this command again/);
    site.up("a");
    assert.match(String((await run("defaults", { published })).skipped), /cluster b runs istio-base 1.28.1/);
    assert.deepEqual([release().defaults, istio()], [newestDefaults, "1.29.10"]);
    for (let minor = 30; istio() !== goal; minor++) {
      for (const stack of ["a", "b"]) site.up(stack);
      await run("defaults", { published });
      assert.ok(istio().startsWith(`1.${minor}.`), istio());
    }
    assert.deepEqual((await run("defaults", { published })).changes, []);
  });

  it("names a chart's version if its next step is unknown", async () => {
    site.up("a", { "istio-base": "1.28.1" });
    const { ok, skipped } = await run("defaults");
    assert.deepEqual([ok, release().defaults, istio()], [false, newestDefaults, "1.29.10"]);
    assert.match(String(skipped), /next step of istio-base is unknown: no Internet/);
  });

  it("raises them with the newest versions, but not with the patches", async () => {
    await run("patches");
    assert.equal(release().defaults, undefined);
    await run("newest");
    assert.equal(release().defaults, newestDefaults);
  });

  for (const update of ["deployed", "defaults", "newest"] as const) {
    it(`writes nothing with --update ${update} while a state is unknown`, async () => {
      const { ok, changes } = await run(update, { unreadable: new Map([["b", "no state"]]) });
      assert.deepEqual([ok, changes], [false, []]);
    });
  }
});
