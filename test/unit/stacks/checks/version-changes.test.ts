import assert from "node:assert/strict";
import type { Release } from "../../../../config/index.ts";
import type { Deployed, NodePlan } from "../../../../facts/facts.ts";
import { addonWarnings, replacementProblems } from "../../../../stacks/checks/version-changes.ts";

describe("add-ons and the Kubernetes version of a release", () => {
  const cases: [cilium: string, kubernetes: string, warnings: string[]][] = [
    ["1.19.11", "1.35.12", []],
    ["1.19.11", "1.36.8", ["Cilium 1.19.11 is tested with Kubernetes 1.32 to 1.35, not with 1.36.8; use Cilium 1.20"]],
    ["1.18.4", "1.37.4", ["Cilium 1.18.4 is tested with Kubernetes 1.30 to 1.33, not with 1.37.4"]],
    ["1.99.0", "1.36.8", []],
  ];
  for (const [version, kubernetes, warnings] of cases) {
    it(`Cilium ${version} with Kubernetes ${kubernetes} ${warnings.length > 0 ? "causes a warning" : "fits"}`, () => {
      assert.deepEqual(addonWarnings([{ name: "cilium", version }], kubernetes), warnings);
      assert.deepEqual(addonWarnings([{ name: "calico", version }], kubernetes), []);
    });
  }
});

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
