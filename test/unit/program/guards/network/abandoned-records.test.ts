import assert from "node:assert/strict";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { abandonedRecordWarnings } from "../../../../../src/program/guards/network/abandoned-records.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { fleet } from "../../../../support/fleet.ts";
import { platformConfig } from "../../../../support/platform.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

describe("records that external-dns abandons", () => {
  const name = "external-dns-cloudflare";
  const subjects = (texts) => texts.map((text) => /its records (.*), so they/.exec(text)[1]);
  const values = (more) => ({ registry: "txt", txtOwnerId: "x", domainFilters: ["a.example.net"], ...more });
  const noOwner = { registry: "noop", txtOwnerId: undefined };
  for (const [old, next, expected] of [
    [{}, {}, []],
    [{}, { domainFilters: ["example.net"] }, []],
    [{}, { domainFilters: [] }, []],
    [{}, { domainFilters: ["b.example.net"] }, ["in a.example.net"]],
    [{ domainFilters: ["a.example.net", "example.org"] }, {}, ["in example.org"]],
    [{ domainFilters: [] }, {}, ["in other domains"]],
    [{}, { txtOwnerId: "y" }, ["with the previous owner x"]],
    [{ registry: "noop" }, { txtOwnerId: "y" }, []],
    [noOwner, { ...noOwner, domainFilters: ["example.org"] }, ["in a.example.net"]],
    [undefined, {}, []],
  ]) {
    it(`are ${JSON.stringify(expected)} from ${JSON.stringify(old)} to ${JSON.stringify(next)}`, () => {
      const before = old ? [{ name, values: values(old) }] : [];
      const addons = [{ name, values: values(next) }];
      assert.deepEqual(subjects(abandonedRecordWarnings({ addons }, before)), expected);
    });
  }

  for (const platform of ["sveltos", "argocd"]) {
    it(`are named for downstream clusters with ${platform}`, () => {
      const planned = (domain) => {
        const addons = { [name]: { settings: { sources: ["service"], domains: [domain] } } };
        const shared = { ...testShared(), siteId: "ab12", releases: readStackFiles(fleet).shared.releases };
        const sol = testCluster(platformConfig({ clusters: { media: { id: 1 }, dev: { id: 2 } }, addons, platform }));
        return planCluster("sol", { shared, clusters: { sol } });
      };
      const before = planned("example.org");
      const objects = repositoryObjects(before.downstream);
      assert.deepEqual(abandonedRecordWarnings(before, objects), []);
      assert.deepEqual(subjects(abandonedRecordWarnings(planned("example.com"), objects)), [
        "in example.org",
        "in example.org",
      ]);
    });
  }
});
