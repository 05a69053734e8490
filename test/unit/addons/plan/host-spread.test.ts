import assert from "node:assert/strict";
import { resolve } from "node:path";
import type { AddonPlan, Values } from "../../../../src/addons/addon.ts";
import { withHostSpread } from "../../../../src/addons/plan/host-spread.ts";
import { postgresCluster } from "../../../../src/addons/postgres.ts";
import { type ClusterConfig, readStackFiles } from "../../../../src/config/index.ts";
import type { Deployed } from "../../../../src/model/facts.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { stateWithObjects } from "../../../support/stored-state.ts";

describe("copies of data on different hosts", () => {
  const files = readStackFiles(resolve(import.meta.dirname, "../../../lab/cases/ceph-copies-on-one-host"));
  const { addons, config, facts } = planCluster("x", files);
  const ceph = addons.find(({ name }) => name === "rook-ceph-cluster") ?? assert.fail();
  const object = postgresCluster(facts, { name: "db", namespace: "zitadel", storageGiB: 1 } as never);
  const database: AddonPlan = { ...ceph, name: "zitadel", values: {}, objectsBefore: [object] };
  const stateWith = (addon?: AddonPlan) =>
    ({
      chartOf: () => addon,
      resources: stateWithObjects(addon?.objectsBefore ?? []),
    }) as unknown as Deployed;
  const plan = (addon: AddonPlan, stored?: AddonPlan, own: Partial<ClusterConfig> = {}, nodes = facts.nodes) =>
    withHostSpread([addon], { ...config, ...own }, { ...facts, nodes }, stateWith(stored))[0] ?? assert.fail();
  const poolOf = ({ values }: AddonPlan) => (values.cephBlockPools as { spec: Values }[])[0]?.spec ?? {};
  const isSpread = (addon: AddonPlan) =>
    addon.name === ceph.name
      ? poolOf(addon).failureDomain === "zone"
      : JSON.stringify(addon.objectsBefore).includes("io/zone");

  for (const addon of [ceph, database]) {
    it(`are the default for a new ${addon.name}, which keeps them`, () => {
      const first = plan(addon);
      assert.deepEqual([isSpread(first), first.warnings], [true, undefined]);
      assert.deepEqual(plan(addon, first), first);
    });

    it(`are only advised for a deployed ${addon.name}, until the stack file decides`, () => {
      const { warnings, ...kept } = plan(addon, addon);
      assert.deepEqual(kept, addon);
      assert.match(warnings?.join() ?? "", /on the host pve1 \(xwk01, xwk04\); set `spreadDataOver: hosts`/);
      for (const spreadDataOver of ["hosts", "nodes"] as const) {
        const chosen = plan(addon, addon, { spreadDataOver });
        assert.deepEqual([isSpread(chosen), chosen.warnings], [spreadDataOver === "hosts", undefined]);
      }
    });

    it(`are only advised for a ${addon.name} that Git can deliver`, () => {
      const handed = plan({ ...addon, delivery: "flux" });
      assert.deepEqual([isSpread(handed), handed.warnings?.length], [false, 1]);
    });
  }

  it("need a decision if one host can get all copies of a deployed pool, and there are enough hosts", () => {
    const second = facts.nodes.find(({ name }) => name === "xwk04") ?? assert.fail();
    const crowded = [...facts.nodes, { ...second, name: "xwk05" }];
    const fixes = (stored?: AddonPlan, own = {}, nodes = crowded) =>
      plan(ceph, stored, own, nodes).decisions?.map(({ fix }) => fix.set);
    assert.deepEqual(fixes(ceph), [{ spreadDataOver: "hosts" }]);
    assert.deepEqual(plan(ceph, ceph, {}, crowded).decisions[0].accept.set, {
      "acceptRisks.replicas-on-one-host": true,
    });
    const twoHosts = crowded.filter(({ vm }) => vm?.host !== "pve3");
    for (const none of [
      fixes(undefined),
      fixes(ceph, {}, facts.nodes),
      fixes(ceph, {}, twoHosts),
      fixes(ceph, { spreadDataOver: "hosts" }),
      fixes(ceph, { spreadDataOver: "nodes" }),
      fixes(ceph, { acceptRisks: { "replicas-on-one-host": true } }),
    ]) {
      assert.equal(none, undefined);
    }
  });

  it("make Rook change an existing pool", () => {
    assert.equal(poolOf(plan(ceph, ceph, { spreadDataOver: "hosts" })).enableCrushUpdates, true);
  });

  it("need a host for each copy of a pool", () => {
    const nodes = facts.nodes.filter(({ vm }) => vm?.host !== "pve3");
    const fresh = plan(ceph, undefined, {}, nodes);
    assert.equal(isSpread(fresh), false);
    assert.match(fresh.warnings?.join() ?? "", /pve1 .* needs 3 hosts with disks/);
    assert.match(plan(ceph, plan(ceph), {}, nodes).warnings?.join() ?? "", /^the pool ceph-block needs 3 hosts/);
  });
});
