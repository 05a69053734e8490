import assert from "node:assert/strict";
import { predecessorProblem } from "../../../../../src/cli/run/upgrade/upgrade.ts";
import { clusterSummary } from "../../../../../src/cli/summary/stack-summary.ts";
import { releaseSchema } from "../../../../../src/config/index.ts";

describe("the cluster that gets a release first", () => {
  const target = releaseSchema.parse({
    talos: "v1.13.9",
    kubernetes: "1.35.2",
    cilium: "1.19.5",
    image: { source: "factory" },
  });
  const cases: [what: string, differences: object, states: string[], problem: string | undefined][] = [
    ["runs it and is ready", {}, ["ready", "ready"], undefined],
    [
      "runs it with other extensions",
      { extensions: [{ name: "siderolabs/zfs" }] },
      ["ready"],
      "cluster luna does not run the new release yet",
    ],
    ["runs it without an offline node", {}, ["ready", "offline"], undefined],
    ["runs another one", { talos: "v1.12.0" }, ["ready"], "cluster luna does not run the new release yet"],
    [
      "has nodes that are not ready",
      {},
      ["ready", "not ready", "ready, cordoned", "not joined"],
      "nodes of cluster luna are not ready: node1 (not ready), node2 (ready, cordoned), node3 (not joined)",
    ],
    ["does not answer", {}, ["unknown"], "nodes of cluster luna are not ready: node0 (unknown)"],
  ];
  for (const [what, differences, states, problem] of cases) {
    it(what, () => {
      const nodes = new Map(states.map((state, index) => [`node${index}`, state]));
      const outputs = {
        endpoint: "https://luna.example.net:6443",
        release: { name: "stable", ...target, ...differences, since: "2026-03-02T00:00:00Z" },
        nodes: [...nodes.keys()].map((name) => ({ name, role: "worker", offline: nodes.get(name) === "offline" })),
      };
      const summary = clusterSummary(outputs, nodes, { kubeconfig: "", talosconfig: "" });
      assert.equal(
        predecessorProblem("luna", "0m", target, summary),
        problem && `${problem}; remove \`after\` from the stack file to upgrade now`,
      );
    });
  }
});
