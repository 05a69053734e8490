import assert from "node:assert/strict";
import { completeAnswers } from "../../../../src/cli/init/answers.ts";
import { plannedSite, stackFilesFor } from "../../../../src/cli/init/new-site.ts";
import { firstRelease } from "../../../../src/cli/init/templates.ts";
import { isCiliumTestedWith, knownPatches, kubernetesRange } from "../../../../src/config/compatibility.ts";
import { newestDefaults } from "../../../../src/config/defaults.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { provenTalos } from "../../../../src/config/talos-versions.ts";
import { limitWarnings } from "../../../../src/program/charts/chart-warnings.ts";
import { plannedCharts } from "../../../../src/program/charts/planned-charts.ts";
import { projectFolder } from "../../../../src/setup/places.js";

describe("the release of a new site", function () {
  this.timeout(60_000);

  it("has the proven Talos and the Cilium of the home example, with the newest Kubernetes that they support", () => {
    const talos = provenTalos;
    const { cilium, gatewayApi } = readStackFiles(`${projectFolder}/examples/home`).shared.releases.stable;
    const kubernetes = knownPatches("kubernetes").findLast(
      (version) => kubernetesRange(talos)?.holds(version) && isCiliumTestedWith(cilium, version),
    );
    assert.deepEqual(firstRelease, { talos, kubernetes, cilium, gatewayApi, defaults: newestDefaults });
  });

  it("is supported by the add-ons that init enables", async () => {
    const { luna } = plannedSite(stackFilesFor(await completeAnswers({})), "luna").plans;
    assert.ok(luna);
    assert.equal(luna.shared.releases.stable.defaults, newestDefaults);
    assert.deepEqual(limitWarnings(plannedCharts(luna)), []);
  });
});
