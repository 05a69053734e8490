import assert from "node:assert/strict";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { downstreamTimeoutWarnings } from "../../../../../src/features/downstream/plan/boot-timeouts.ts";
import { planDownstreamCluster } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { fleet } from "../../../../support/fleet.ts";
import { testCluster } from "../../../../support/site.ts";
import { exampleCluster } from "../resources/example.ts";
import { plan as planTenants } from "./tenant-plan.ts";

const timeoutsIn = (value: unknown): string[] => JSON.stringify(value).match(/(?<=bootTimeout: )\w+/g) ?? [];
const patches = [{ machine: { time: { bootTimeout: "0s" } } }];

describe("`bootTimeoutSeconds` of a downstream cluster", () => {
  const timeoutsOf = (changes = {}) => timeoutsIn(planDownstreamCluster(exampleCluster("media", changes)));

  it("has no default, which would replace deployed machines", () => {
    assert.deepEqual(timeoutsOf(), []);
  });

  it("is two minutes with the stack files of a clone, but a pull replaces no deployed machine", () => {
    const timeoutsWith = (existing) =>
      new Set(timeoutsIn(planCluster("sol", readStackFiles(fleet), existing).downstream.clusters));
    assert.deepEqual(timeoutsWith({}), new Set(["2m0s"]));
    assert.deepEqual(timeoutsWith({ downstreamAccess: { sharesPool: true } }), new Set());
  });

  it("applies to control planes and workers, unless they have a patch", () => {
    assert.deepEqual(timeoutsOf({ bootTimeoutSeconds: 90 }), ["1m30s", "1m30s"]);
    assert.deepEqual(timeoutsOf({ bootTimeoutSeconds: 0 }), []);
    assert.deepEqual(timeoutsOf({ controlPlanes: { count: 1, patches }, bootTimeoutSeconds: 120 }).sort(), [
      "0s",
      "2m0s",
    ]);
  });

  it("changes its TenantCluster, but not the composition of all tenants", () => {
    const plan = (media: object) =>
      planTenants({ writeAs: "tenant-cluster", clusters: { media: { id: 1, ...media } } });
    const limited = plan({ bootTimeoutSeconds: 120 });
    assert.deepEqual(timeoutsIn(limited.clusters[0]?.tenant), ["2m0s", "2m0s"]);
    assert.deepEqual(limited.interfaces, plan({}).interfaces);
  });

  it("is proposed for the clusters that have no decision", () => {
    const clusters = {
      media: { id: 1 },
      waiting: { id: 2, bootTimeoutSeconds: 0 },
      patched: { id: 3, patches },
      lab: { id: 4, createdBy: "tenant" },
    };
    assert.deepEqual(downstreamTimeoutWarnings(testCluster({ downstream: { clusters } })), [
      "the machines of media cannot start after a power failure until an NTP server answers; set downstream.clusters.media.bootTimeoutSeconds to 120, which replaces existing machines, or to 0 to keep waiting",
    ]);
  });
});
