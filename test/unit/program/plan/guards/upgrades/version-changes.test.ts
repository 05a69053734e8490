import assert from "node:assert/strict";
import type { Release } from "../../../../../../src/config/index.ts";
import type { Deployed, NodePlan } from "../../../../../../src/model/facts.ts";
import { replacementProblems } from "../../../../../../src/program/plan/guards/upgrades/version-changes.ts";

describe("control planes during an upgrade", () => {
  const before = { talos: "v1.12.0", kubernetes: "1.34.1" };
  const cases: [what: string, deployed: number[], planned: number[], kubernetes: string, problems: number][] = [
    ["cannot be replaced if two are left", [11, 12, 13], [12, 13, 14], "1.35.2", 1],
    ["cannot be replaced if one is left", [11, 12, 13], [13, 14, 15], "1.35.2", 1],
    ["can be replaced without an upgrade", [11, 12, 13], [12, 13, 14], "1.34.1", 0],
    ["can be replaced if three are left", [11, 12, 13, 14, 15], [13, 14, 15, 16, 17], "1.35.2", 0],
    ["can become more after an interruption", [11, 12], [11, 12, 13], "1.35.2", 0],
    ["can become more while a worker is removed", [11, 21], [11, 12, 13], "1.35.2", 0],
    ["can stay", [11, 12, 13], [11, 12, 13], "1.35.2", 0],
  ];
  for (const [what, deployed, planned, kubernetes, problems] of cases) {
    it(what, () => {
      const known = deployed.map((suffix) => [
        `node${suffix}`,
        { vmId: 102_000 + suffix, address: `10.0.0.${suffix}` },
      ]);
      const state = { release: before, nodes: new Map(known as never) } as unknown as Deployed;
      const nodes = planned.map((suffix) => ({ name: `node${suffix}`, role: "controlplane" }) as NodePlan);
      assert.equal(replacementProblems(state, { ...before, kubernetes } as Release, nodes).length, problems);
    });
  }

  for (const [role, problems] of [
    ["worker", 0],
    ["controlplane", 1],
  ] as const) {
    it(`${problems === 0 ? "can" : "cannot"} become more while a bare-metal ${role} is removed`, () => {
      const state = { release: before, nodes: new Map([["node50", { address: "10.0.0.50", role }]]) };
      const next = { ...before, kubernetes: "1.35.2" } as Release;
      const nodes = [{ name: "node12", role: "controlplane" } as NodePlan];
      assert.equal(replacementProblems(state as unknown as Deployed, next, nodes).length, problems);
    });
  }
});
