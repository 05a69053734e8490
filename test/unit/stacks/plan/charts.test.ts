import assert from "node:assert/strict";
import { describe, it } from "mocha";
import { readStackFiles } from "../../../../config/load.ts";
import { releasedCharts } from "../../../../stacks/plan/charts.ts";
import { planCluster } from "../../../../stacks/plan/plan.ts";
import { exampleFolder } from "../../../../tools/setup/places.js";

describe("charts of a cluster's releases", () => {
  const files = readStackFiles(exampleFolder);

  const usersIn = (stack: string) => releasedCharts(planCluster(stack, files)).map(({ usedBy }) => usedBy);

  it("include those of its add-ons", () => {
    assert.deepEqual(usersIn("luna").sort(), [
      "add-on cert-manager",
      "add-on cilium",
      "add-on coredns",
      "add-on external-secrets",
      "add-on gateway-api",
      "add-on kubelet-csr-approver",
      "add-on metrics-server",
    ]);
  });

  it("include the autoscaler of downstream clusters", () => {
    assert.deepEqual(
      usersIn("sol").filter((user) => !user.startsWith("add-on ")),
      ["autoscaler of downstream cluster dev"],
    );
  });

  it("do not include those that an engine installs", () => {
    const luna = files.clusters.luna;
    assert.ok(luna);
    const addons = { ...luna.addons, flux: true, "metrics-server": { delivery: "flux" } } as typeof luna.addons;
    const plan = planCluster("luna", { ...files, clusters: { ...files.clusters, luna: { ...luna, addons } } });
    assert.equal(
      releasedCharts(plan).some(({ chart }) => chart.name === "metrics-server"),
      false,
    );
  });
});
