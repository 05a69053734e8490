import assert from "node:assert/strict";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { fixesOutput, pendingFixes } from "../../../src/program/fixes/pending-fixes.ts";
import { deployedIn } from "../../../src/program/read/deployed.ts";
import { planLines } from "../../../src/program/summary/plan-text.ts";
import { Reports, setReports } from "../../../src/program/summary/reports.ts";
import { defaultsSite } from "../../support/defaults-site.ts";

describe("the fixes that a preview shows", () => {
  const site = defaultsSite();
  const shown = (outputs?: object, cacheSeconds = 0) => {
    site.cluster("a", { addons: { coredns: { settings: { cacheSeconds } } } });
    const deployed = { ...deployedIn(StoredResources.none), outputs: outputs && (() => outputs) };
    return pendingFixes(site.plan("a"), deployed).map((text) => text.split(":")[0]);
  };

  it("are those that concern the cluster", () => {
    assert.deepEqual(shown({}), ["cilium", "coredns", "upgrades"]);
    assert.deepEqual(shown({}, 30), ["cilium", "upgrades"]);
  });

  it("leave out those that the cluster has", () => {
    assert.deepEqual(shown({ orreryFixes: ["ciliumEnvoy"] }), ["coredns", "upgrades"]);
    assert.deepEqual(shown(fixesOutput), []);
    assert.deepEqual(shown({ orreryDefaults: "v1.7" }), ["upgrades"]);
  });

  it("are none for a new cluster", () => assert.deepEqual(shown(), []));

  it("each get one line", () => {
    const reports = new Reports();
    for (const text of ["b", "a", "b"]) reports.receive({ kind: "fix", text });
    const plan = { stack: "a", changes: [], warnings: [], moves: [] };
    setReports(plan, reports.reported, []);
    assert.deepEqual(planLines(plan, true), ["  fix: a", "  fix: b"]);
  });
});
