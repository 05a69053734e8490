import assert from "node:assert/strict";
import { completeAnswers } from "../../../../cli/init/answers.ts";
import { plannedSite, stackFilesFor } from "../../../../cli/init/new-site.ts";
import { firstRelease } from "../../../../cli/init/templates.ts";
import { isCiliumTestedWith, knownPatches, kubernetesRange } from "../../../../config/compatibility.ts";
import { newestDefaults } from "../../../../config/defaults.ts";
import { readStackFiles } from "../../../../config/load.ts";
import { provenTalos } from "../../../../config/talos-versions.ts";
import { projectFolder } from "../../../../setup/places.js";
import { limitWarnings } from "../../../../stacks/charts/chart-warnings.ts";
import { plannedCharts } from "../../../../stacks/charts/planned-charts.ts";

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
