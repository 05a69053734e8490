import assert from "node:assert/strict";
import { stringify } from "yaml";
import { readStackFiles } from "../../../../src/config/load.ts";
import { planDownstreamCluster } from "../../../../src/features/downstream/resources/cluster-plan.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { bootTimeoutWarning, downstreamTimeoutWarnings } from "../../../../src/talos/config/boot-timeout.ts";
import { earlierForms } from "../../../../src/talos/config/earlier-forms.compat.ts";
import { clusterPatches } from "../../../../src/talos/config/patches/patches.ts";
import { fleet } from "../../../support/fleet.ts";
import { testCluster } from "../../../support/site.ts";
import { plan as planTenants } from "../../features/downstream/plan/tenant-plan.ts";
import { exampleCluster } from "../../features/downstream/resources/example.ts";
import { generated, planned } from "./planned.ts";

const timeoutsIn = (value: unknown): string[] => JSON.stringify(value).match(/(?<=bootTimeout: )\w+/g) ?? [];
const patches = [{ machine: { time: { bootTimeout: "0s" } } }];

describe("`machine.bootTimeoutSeconds`", () => {
  function outcome(machine: object, { isKept = false, ...form }: { isKept?: boolean; waitsForTime?: boolean }) {
    const plan = planned({ machine }).plan ?? assert.fail();
    const patchesOf = clusterPatches({ ...plan, requirements: [], ...form });
    const texts = plan.facts.nodes.map((node) => patchesOf(isKept ? { ...node, isKept } : node, "i:v1").join(""));
    return [timeoutsIn(texts), bootTimeoutWarning(plan, texts)];
  }

  it("gives the limit to installed and imported nodes, which have a warning until then", () => {
    for (const node of [...earlierForms, { isKept: true }]) {
      assert.deepEqual(outcome({}, node), [
        [],
        "the nodes cannot start after a power failure until an NTP server answers; set machine.bootTimeoutSeconds to 120, which needs no reboot, or to 0 to keep waiting",
      ]);
      assert.deepEqual(outcome({ bootTimeoutSeconds: 120 }, node), [["2m0s"], undefined]);
    }
  });

  it("is not needed for new nodes, removes the limit with 0, and yields to a patch", () => {
    assert.deepEqual(outcome({}, {}), [["2m0s"], undefined]);
    assert.deepEqual(outcome({ bootTimeoutSeconds: 0 }, {}), [[], undefined]);
    assert.deepEqual(outcome({ bootTimeoutSeconds: 120, patches }, {}), [["0s"], undefined]);
  });

  it("still has a warning if a patch deletes the limit, until a later one sets it", () => {
    const withTime = (...times: object[]) => {
      const machine = { bootTimeoutSeconds: 120, patches: times.map((time) => ({ machine: { time } })) };
      const text = stringify(generated({ release: "next", machine }));
      return [
        timeoutsIn(text),
        bootTimeoutWarning(planned({ release: "next", machine }).plan ?? assert.fail(), [text]),
      ];
    };
    assert.deepEqual(withTime({ $patch: "delete" }), [
      [],
      "the nodes cannot start after a power failure until an NTP server answers, because a patch deletes the limit; in a later patch, set machine.time.bootTimeout to 120s, or to 0s to keep waiting",
    ]);
    assert.deepEqual(withTime({ $patch: "delete" }, { bootTimeout: "120s" }), [["2m0s"], undefined]);
  });

  it("is a duration for Talos", () => {
    assert.equal(generated({ release: "next", machine: { bootTimeoutSeconds: 45 } }).machine.time.bootTimeout, "45s");
  });
});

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
