import assert from "node:assert/strict";
import { driftText } from "../../../src/cli/drift/drift-text.ts";
import { viewOf } from "../../../src/cli/report/fleet-view.ts";
import type { StackOutcome } from "../../../src/cli/summary/outcome.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { rebootNodes } from "../../../src/features/hosts/cli/reboot.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import { driftOf } from "../days/conditions.ts";
import { byHand } from "../support/by-hand.ts";
import { twoNodeSite } from "../support/common-sites.ts";
import { differencesFromNew } from "../support/new-nodes.ts";
import { neverStopped, silent, type TestSite } from "../support/site.ts";

describe("settings that a running node does not apply by itself, in the lab", () => {
  const site = twoNodeSite();
  const taints = [{ key: "dedicated", value: "ai", effect: "NoExecute" }];
  const labels = { "node-role.kubernetes.io/ai": "", rack: "a1" };
  const setPool = (at: TestSite, pool: object) =>
    at.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 1, ...pool } } }));
  const differences = (at = site) =>
    differencesFromNew(at.world(), planCluster("luna", readStackFiles(at.folder)).facts.nodes).map(
      ({ node, kind }) => `${node} ${kind}`,
    );
  const luna = async (line: string): Promise<StackOutcome> => (await site.succeed(line)).luna ?? assert.fail();
  const kinds = ({ summary }: StackOutcome) =>
    summary?.kind === "cluster" && summary.remaining?.map(({ kind }) => kind);

  before(() => site.deploy("luna"));
  after(() => site.remove());

  it("include taints and restricted labels, which `up` sets on old and new workers", async () => {
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "web", namespace: "default" } };
    const spec = { nodeName: "lunawk01", containers: [{ name: "web" }] };
    await byHand(site, "luna", async ({ api }) => void api.create({ ...pod, spec }));
    setPool(site, { count: 2, taints, labels });
    const { effects } = await luna("preview luna --only");
    assert.match(
      JSON.stringify(effects),
      /"eviction","node":"lunawk01".*sets the taint dedicated=ai:NoExecute and the label/,
    );
    assert.doesNotMatch(JSON.stringify(effects), /cilium-(envoy-)?[0-9a-f]{5}\b/);
    // This run has no preview.
    const deployed = await luna("up luna --only");
    assert.equal(kinds(deployed), undefined);
    assert.match(JSON.stringify(deployed.effects), /"eviction","node":"lunawk01".*default\/web/);
    await byHand(site, "luna", ({ shell }) => shell("kubectl delete pod web --namespace default --ignore-not-found"));
    assert.deepEqual(differences(), []);
    const { result, warnings } = await luna("preview luna --only");
    assert.deepEqual([result, warnings.filter((text) => /taint|label/.test(text))], ["unchanged", []]);
  });

  it("are only reported after another change, until `up --refresh`", async () => {
    // An earlier release leaves the same state.
    const patch = JSON.stringify({ metadata: { annotations: { "orrery/owned": null } }, spec: { taints: [] } });
    setPool(site, { taints });
    await luna("up luna --only");
    await byHand(site, "luna", ({ shell }) => shell(`kubectl patch node lunawk01 --type merge --patch '${patch}'`));
    const outcome = await luna("up luna --only");
    assert.deepEqual([outcome.result, kinds(outcome), differences()], ["unchanged", ["taints"], ["lunawk01 taints"]]);
    const { drift, remaining } = await driftOf(site, "luna");
    assert.deepEqual([drift, remaining?.length], [[], 1]);
    assert.equal(kinds(await luna("up luna --only --refresh")), undefined);
    assert.deepEqual(differences(), []);
  });

  it("include a larger disk, which all commands list until the reboot", async () => {
    const says =
      /not in effect on lunawk01: the volume EPHEMERAL has 64 GiB instead of 100 GiB; it grows with .*reboot luna lunawk01/;
    const mark = site.mark();
    setPool(site, { diskGiB: 100 });
    await site.withEngine("luna", async (stack, options, messages) => {
      await stack.up(options);
      assert.match(
        messages.map(({ severity, text }) => `${severity} ${text}`).join("\n"),
        new RegExp(`warning .*${says.source}`),
      );
    });
    assert.deepEqual(differences(), ["lunawk01 volume"]);
    assert.equal((await luna("up luna --only")).warnings.filter((text) => says.test(text)).length, 1);
    const status = await site.run("status luna");
    const own = status.stacks.find(({ stack }) => stack === "luna") ?? assert.fail();
    assert.deepEqual([kinds(own), own.health?.overall], [["volume"], "healthy"]);
    assert.match(JSON.stringify(viewOf(status, 0).clusters[0]?.notes), says);
    assert.match(driftText(await driftOf(site, "luna"), false), says);
    assert.deepEqual(site.recordsSince(mark, "node.reboot"), []);
    const request = { cluster: "luna", nodes: ["lunawk01"], lab: true, folder: site.folder };
    assert.equal(
      (await rebootNodes(request, { display: () => silent, stop: neverStopped }, () => {})).error,
      undefined,
    );
    assert.deepEqual([kinds(await luna("status luna")), differences()], [undefined, []]);
  });

  it("are in effect after the first `up`", async () => {
    const other = twoNodeSite();
    try {
      setPool(other, { taints: [{ key: "slow", effect: "PreferNoSchedule" }], labels });
      await other.succeed("up luna");
      assert.deepEqual(differences(other), []);
    } finally {
      other.remove();
    }
  });
});
