import assert from "node:assert/strict";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { compare } from "../../../../src/cli/outdated/outdated.ts";
import { outdatedText } from "../../../../src/cli/outdated/text.ts";
import { newestDefaults } from "../../../../src/config/defaults.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { untestedWarnings } from "../../../../src/program/charts/chart-warnings.ts";
import { plannedCharts } from "../../../../src/program/charts/planned-charts.ts";
import { storedCharts } from "../../../../src/program/charts/stored-charts.ts";
import { chartStepProblems } from "../../../../src/program/guards/charts/chart-steps.ts";
import { defaultsSite } from "../../../support/defaults-site.ts";
import { followEdit } from "../../../support/follow-edit.ts";

describe("the hints during a raise of the defaults", () => {
  const site = defaultsSite();
  const stacks = ["a", "b"];
  const down = () => Promise.reject(new Error("no Internet"));
  const command = /run `[^`]*outdated --update defaults[^`]*`/;

  function outdated(update: string | undefined, published: string[]) {
    const files = readStackFiles(site.folder);
    const sources = { talos: down, kubernetes: down, chart: async () => published, kubeVersion: async () => undefined };
    const survey = { project: site.folder, files, stacks, deployed: site.deployed, programs: [], sources };
    const texts = Object.fromEntries(["shared", ...stacks].map((stack) => [stack, site.text(stack)]));
    return compare({ ...survey, unreadable: new Map() }, texts, update);
  }

  function hints(stack: string, name: string): { refusals: string[]; warnings: string[] } {
    const [plan, stored] = [site.plan(stack), storedCharts(site.deployed.get(stack))];
    const charts = plannedCharts(plan).filter(({ addon }) => addon === name);
    return {
      refusals: chartStepProblems(
        stack,
        plan,
        (chart) => [stored(chart)],
        () => [],
      ).map(({ hint }) => hint),
      warnings: untestedWarnings(charts, stored),
    };
  }

  function deploy(name: string, release: object = {}): void {
    const usable = { extensions: ["siderolabs/iscsi-tools", "siderolabs/util-linux-tools"] };
    site.release({ ...usable, ...release });
    for (const stack of stacks) {
      // Each step before Longhorn 1.12.2 has this flaw, and `outdated` writes no version that `up` refuses.
      const acceptRisks = name === "longhorn" ? { "longhorn-loses-writes": true } : undefined;
      site.cluster(stack, { addons: { [name]: true }, acceptRisks });
      site.up(stack);
    }
  }

  // Cilium has its own key, which no defaults raise.
  const stepwise = catalogue().filter(
    ({ name, upgradePath, sameVersionAs }) => upgradePath?.up === "minor" && !sameVersionAs && name !== "cilium",
  );
  for (const { name } of stepwise) {
    it(`lead both clusters to the newest ${name}, although the line was raised by hand`, async () => {
      deploy(name, { defaults: newestDefaults });
      const goal = site.version("a", name);
      const [major, minor] = goal.split(".");
      const published = [3, 2, 1].map((back) => `${major}.${minor - back}.99`);
      deploy(name, { charts: { [name]: published[0] } });
      const deployed = new Map(site.deployed);
      deploy(name, { defaults: newestDefaults });
      for (const [stack, state] of deployed) site.deployed.set(stack, state);
      assert.match(hints("a", name).refusals[0], new RegExp(`^${command.source}`));
      for (const step of [...published.slice(1), goal]) {
        const result = await outdated("defaults", [...published, goal]);
        assert.equal(site.version("a", name), step, outdatedText(result));
        for (const stack of stacks) {
          assert.deepEqual(hints(stack, name).refusals, []);
          site.up(stack);
          if (step === goal) continue;
          assert.match(String(hints(stack, name).warnings), command);
          // Production is behind, so the command must not advance yet.
          if (stack === "a") assert.deepEqual((await outdated("defaults", [...published, goal])).changes, []);
        }
      }
      assert.deepEqual(hints("b", name), { refusals: [], warnings: [] });
    });
  }

  it("do not call a Rook unfit that the defaults bring, and name its preparation before and after the edit", async () => {
    deploy("rook-ceph");
    const text = outdatedText(await outdated(undefined, ["v1.20.7"]));
    assert.match(text, /rook-ceph: v1.20.7 needs the defaults v1.5\n/);
    assert.match(text, /changes:\n.*rook-ceph v1.19.10 -> .*\n {2}note: .*start only while Ceph is healthy/s);
    const written = outdatedText(await outdated("defaults", ["v1.20.7"]));
    assert.match(written, /note: a, b: .*start only while Ceph is healthy.*\nnote: a, b: .*cannot be undone/);
  });

  it("give production its own step if staging is two steps ahead", async () => {
    deploy("istio-base", { defaults: newestDefaults });
    site.up("b", { "istio-base": "1.29.10" });
    const { ok, changes, skipped } = await outdated("defaults", ["1.30.8"]);
    assert.deepEqual([ok, changes], [false, []]);
    assert.match(String(skipped), /^cluster b .* set addons.istio-base.chart.version to the newest patch of 1.30,/);
    site.cluster("b", { addons: { "istio-base": { chart: { version: "1.30.8" } } } });
    assert.deepEqual(hints("b", "istio-base").refusals, []);
  });

  it("name the irreversible upgrade of an image that only Git delivers", async () => {
    const flux = { settings: { repository: { url: "https://git.example.net/clusters.git", takesOver: true } } };
    for (const stack of stacks) {
      const addons = { flux, openebs: { settings: { defaultClass: true } }, seaweedfs: { delivery: "flux" } };
      site.cluster(stack, { addons });
      site.up(stack);
    }
    assert.match(outdatedText(await outdated("defaults", [])), /note: a, b: image seaweedfs: .* cannot be undone/);
  });

  it("end the refusal of a revert with one edit", () => {
    deploy("rook-ceph", { defaults: "v1.5" });
    site.release({ defaults: "v1.4" });
    const [hint, ...others] = hints("a", "rook-ceph").refusals;
    followEdit(site.folder, hint);
    assert.deepEqual([others, hints("a", "rook-ceph").refusals], [[], []]);
  });

  it("include a note if a raised tag loses its digest", async () => {
    site.release({ imageTags: { seaweedfs: `4.18@sha256:${"1".repeat(64)}` } });
    for (const stack of stacks)
      site.cluster(stack, { addons: { openebs: { settings: { defaultClass: true } }, seaweedfs: true } });
    assert.match(
      outdatedText(await outdated("defaults", [])),
      /1 -> 4\.\d+ \(a, b\); to pin the new tag too, add its digest/,
    );
    assert.doesNotMatch(site.text("shared"), /sha256/);
  });
});
