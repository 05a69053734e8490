import assert from "node:assert/strict";
import { completeAnswers } from "../../../../../src/cli/init/answers.ts";
import { plannedSite, stackFilesFor } from "../../../../../src/cli/init/new-site.ts";
import { known } from "../../../../../src/model/observation.ts";
import { checkLiveHazards } from "../../../../../src/program/guards/live-hazards.ts";
import { checkCluster } from "../../../../../src/program/plan/plan.ts";
import { clusterWith, deploy, sharedWith } from "../../plan/images/site.ts";

const check = (cluster, shared, deployed = undefined) =>
  checkCluster("x", { shared: { ...sharedWith(), ...shared }, clusters: { x: clusterWith(cluster) } }, { deployed });

describe("the owner of external-dns' records", () => {
  const name = "external-dns-cloudflare";
  const cluster = (more = {}) => ({
    domain: "x.example.net",
    addons: { [name]: { settings: { sources: ["service"], ...more } } },
  });
  const site = { siteId: "ab12" };
  const addonOf = ({ plan }) => plan.addons.find((each) => each.name === name);

  it("differs between two new sites with the same answers", async () => {
    const answers = await completeAnswers({});
    const [one, other] = [1, 2].map(() => plannedSite(stackFilesFor(answers), "luna").plans.luna.facts.siteId);
    assert.match(`${one} ${other}`, /^\w{8} \w{8}$/);
    assert.notEqual(one, other);
  });

  it("only depends on the stack files, and stays the name without a site ID", () => {
    const owners = (...args) =>
      [undefined, deploy({})].map((state) => addonOf(check(...args, state)).values.txtOwnerId);
    assert.deepEqual(owners(cluster(), {}), ["x", "x"]);
    assert.deepEqual(owners(cluster(), site), ["x.ab12", "x.ab12"]);
    assert.deepEqual(owners(cluster({ ownerId: "x" }), site), ["x", "x"]);
  });

  it("needs no setting for a shared zone if the site has an ID", () => {
    assert.equal(addonOf(check(cluster({ domains: ["example.net"] }), site)).hazards, undefined);
  });

  const running = (owner, metadata = {}) =>
    known([
      {
        metadata: { name, namespace: "external-dns", ...metadata },
        spec: { template: { spec: { containers: [{ args: ["--registry=txt", `--txt-owner-id=${owner}`] }] } } },
      },
    ]);
  const refusal = /^refusal .*ownerId.*would change from x to x.ab12.*set it to x, or to x.ab12/s;
  const table = [
    ["is kept in a cluster that is imported or uses Git", { found: running("x") }, refusal],
    ["is kept if the site gets an ID", { found: running("x"), stored: "x" }, refusal],
    ["passes if it runs", { found: running("x.ab12") }, /^$/],
    ["passes for a new add-on", { found: known([]) }, /^$/],
    ["ignores another instance", { found: running("x", { name: "other" }) }, /^$/],
    ["ignores another namespace", { found: running("x", { namespace: "other" }) }, /^$/],
    ["is not read if the state has it", { stored: "x.ab12" }, /^$/],
    ["is not read without a site ID", { shared: {} }, /^$/],
    ["can be kept by name", { settings: { ownerId: "x" } }, /^$/],
    ["can be changed by name", { settings: { ownerId: "x.ab12" } }, /^$/],
    ["stops no repair", { found: { isKnown: false, reason: "down" } }, /^warning cannot check .*: down$/],
  ];
  for (const [title, { found, stored, shared = site, settings }, expected] of table) {
    it(title, async () => {
      const chartOf = (addon) => (addon === name && stored ? { values: { txtOwnerId: stored } } : undefined);
      const deployed = { ...deploy({}), isBootstrapped: true, chartOf };
      const live = { workloads: async () => found ?? assert.fail("asked the cluster") };
      const findings = await checkLiveHazards("x", check(cluster(settings), shared).plan, deployed, false, live);
      assert.match(findings.map(({ kind, text }) => `${kind} ${text}`).join("\n"), expected);
    });
  }
});
