import assert from "node:assert/strict";
import { guardGroups, guards } from "../../../model/guards.ts";
import { guardSources } from "../../../tools/docs/guard-sources.ts";

describe("the sources in docs/guards.md", () => {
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
        ["stacks/plan/guards/upgrades/version-changes.ts"],
        ["stacks/guards/storage/node-requirements.ts"],
        ["stacks/guards/charts/release-guard.ts", "stacks/guards/cluster-guards.ts"],
        ["stacks/guards/shared/foreign-controller.ts"],
        ["operations/guards/replacement-hooks.ts"],
      ],
    );
  });

  it("are in stacks/guards for each guard of the plan", () => {
    const elsewhere = Object.keys(guardGroups.plan).filter(
      (name) => !sources.get(name).some((file) => file.startsWith("stacks/guards/")),
    );
    assert.deepEqual(elsewhere, []);
  });
});
