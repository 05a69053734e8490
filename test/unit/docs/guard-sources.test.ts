import assert from "node:assert/strict";
import { guardGroups, guards } from "../../../src/model/guards.ts";
import { guardSources } from "../../../tools/docs/guard-sources.ts";

describe("the sources in docs/reference/guards.md", () => {
  let sources: Map<string, string[]>;
  before(() => {
    sources = guardSources();
  });

  it("exist for exactly the registered guards", () => {
    assert.deepEqual([...sources.keys()].sort(), Object.keys(guards).sort());
  });

  it("lead past the lists of guards, to the code that decides", () => {
    assert.deepEqual(
      ["versions", "storage", "chart-changes", "foreign-controller", "machines"].map((name) => sources.get(name)),
      [
        ["src/program/plan/guards/upgrades/version-changes.ts"],
        ["src/program/guards/storage/node-requirements.ts"],
        ["src/program/guards/charts/release-guard.ts", "src/program/guards/cluster-guards.ts"],
        ["src/program/guards/shared/foreign-controller.ts"],
        ["src/operations/guards/replacement-hooks.ts"],
      ],
    );
  });

  it("are in a folder `guards` for each guard of the plan", () => {
    const elsewhere = Object.keys(guardGroups.plan).filter(
      (name) => !sources.get(name).some((file) => /^src\/(program|features\/\w+)\/guards\//.test(file)),
    );
    assert.deepEqual(elsewhere, []);
  });
});
