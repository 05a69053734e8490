import assert from "node:assert/strict";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { disabledAddonWarnings } from "../../../../../src/features/downstream/guards/disabled-addons.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { fleet } from "../../../../support/fleet.ts";
import { platformConfig } from "../../../../support/platform.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

describe("an add-on that is disabled in a downstream cluster", () => {
  for (const settings of [{}, { platform: "argocd" }, { crossplane: true, writeAs: "tenant-cluster" }]) {
    it(`causes a warning only for clusters that had it, with ${JSON.stringify(settings)}`, () => {
      const planned = (media: unknown, dev: unknown) => {
        const clusters = {
          media: { id: 1, addons: { reloader: media } },
          dev: { id: 2, addons: { reloader: dev } },
          games: { id: 3, labels: { reloader: "true" }, addons: { reloader: false } },
        };
        const shared = { ...testShared(), releases: readStackFiles(fleet).shared.releases };
        const sol = testCluster(platformConfig({ clusters, ...settings }, { crossplane: true }));
        return planCluster("sol", { shared, clusters: { sol } }).downstream ?? assert.fail();
      };
      const before = planned(true, { values: { fullnameOverride: "own" } });
      const objects = repositoryObjects(before);
      assert.deepEqual(disabledAddonWarnings(before, objects), []);
      assert.deepEqual(
        disabledAddonWarnings(planned(false, false), objects)
          .map((text) => text.split(",")[0])
          .sort(),
        ["dev", "media"].map((name) => `cluster ${name}: the disabled add-on reloader stays installed`),
      );
    });
  }
});
