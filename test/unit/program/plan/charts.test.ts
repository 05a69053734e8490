import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { packChart } from "../../../../src/addons/charts/archive.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { provideCharts } from "../../../../src/program/guards/charts/missing-charts.ts";
import { releasedCharts } from "../../../../src/program/plan/charts.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { exampleFolder } from "../../../../src/setup/places.js";
import { writeAtomically } from "../../../../src/util/write-atomically.ts";
import { obey } from "../../../support/findings.ts";
import { replyTo, restoreNetwork } from "../../addons/charts/server.ts";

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

  it("can stay at the deployed version if a newer one cannot be downloaded", async () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-vendor-"));
    const plan = planCluster("luna", files);
    const addons = plan.addons.filter(({ name }) => name === "cert-manager");
    const provide = () => provideCharts({ ...plan, addons }, folder, () => "v1.21.1").then(obey);
    replyTo({});
    try {
      await assert.rejects(provide(), /or copy the archive to \S+\.tgz$/);
      const archive = join(folder, "vendor/charts/cert-manager-v1.21.1.tgz");
      writeAtomically(archive, packChart("cert-manager", "v1.21.1"));
      await assert.rejects(provide(), /to keep the deployed version, set addons.cert-manager.chart.version to v1.21.1/);
    } finally {
      restoreNetwork();
      rmSync(folder, { recursive: true });
    }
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
