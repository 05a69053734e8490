import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { transitionProblems } from "../../../../../src/features/downstream/guards/free-addresses.ts";
import { replacedMachines } from "../../../../../src/features/downstream/resources/new-machines.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { homeCluster, homeShared, lan, ownRanges } from "../../../../support/home-site.ts";

describe("hazards of pools in downstream clusters", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-pools-"));
  after(() => rmSync(folder, { recursive: true }));
  const taints = [{ key: "a", effect: "NoSchedule" }];

  function plan(media, downstream = {}, hosts = undefined) {
    const shared = homeShared(hosts);
    shared.releases.stable.extensions.push("siderolabs/iscsi-tools", "siderolabs/util-linux-tools");
    writeFileSync(join(folder, "Pulumi.shared.yaml"), stringify({ config: { "orrery:shared": shared } }));
    writeFileSync(
      join(folder, "Pulumi.x.yaml"),
      stringify({ config: { "orrery:cluster": homeCluster(media, downstream) } }),
    );
    return planCluster("x", readStackFiles(folder), {}).downstream;
  }

  it("replaces no worker if those of all hosts fail together", () => {
    const [{ steps }] = plan({ workers: 3 }, {}, { pve1: {}, pve2: {}, pve3: {} }).clusters;
    const checks = steps.flat().filter(({ kind }) => kind === "MachineHealthCheck");
    assert.deepEqual(
      checks.map(({ spec }) => [spec.selector.matchExpressions[0].values, spec.remediation.triggerIf]),
      [[["media-workers", "media-workers-wk-pve2", "media-workers-wk-pve3"], { unhealthyLessThanOrEqualTo: 1 }]],
    );
  });

  it("lets Longhorn protect the last replica on an only worker", () => {
    const { addons } = plan({ workers: 1 }, { addons: { longhorn: true } });
    assert.equal(
      addons.media.find(({ name }) => name === "longhorn").values.defaultSettings.nodeDrainPolicy,
      "block-if-contains-last-replica",
    );
  });

  it("refuses a taint that the cloud controller manager does not tolerate", () => {
    assert.throws(() => plan({ controlPlanes: { taints } }), /controlPlanes.taints\[0\]: keeps Talos' cloud/);
    plan({ controlPlanes: { taints: [{ key: "a", effect: "PreferNoSchedule" }] } });
  });

  it("warns if no worker accepts ordinary pods", () => {
    assert.match(plan({ workers: { big: { taints } } }).warnings.join(), /all workers have taints/);
    assert.doesNotMatch(plan({ workers: { wk: {}, big: { taints } } }).warnings.join(), /taints/);
  });

  it("refuses a new pool that needs the addresses of the one that it replaces", () => {
    const change = (from, to) =>
      transitionProblems(plan({ workers: from }).clusters[0].steps.flat(), plan({ workers: to }).clusters[0]);
    assert.match(change(8, { big: { count: 8 } })[0].message, /for 17 machines .* for 15/);
    assert.equal(change({ old: { count: 8 } }, 8).length, 1);
    assert.deepEqual(change(6, { big: { count: 8 } }), []);
    assert.deepEqual(change(8, { wk: { count: 2 }, big: { count: 8 } }), []);
  });

  it("reports no replacement for a TenantCluster that is removed from a LAN", () => {
    const media = { id: 1, network: ownRanges };
    const network = {
      vip: "192.168.7.150",
      nodeRange: "192.168.7.151-192.168.7.160",
      loadBalancerRanges: ["192.168.7.224/29"],
    };
    const plans = [{ media, dev: { id: 2, network } }, { media }].map((clusters) =>
      plan({}, { network: lan, writeAs: "tenant-cluster", clusters }),
    );
    const [was, is] = plans.map(({ interfaces }) => interfaces.find(({ kind }) => kind === "Composition"));
    assert.deepEqual(
      replacedMachines(
        was,
        is,
        plans[0].clusters.map(({ tenant }) => tenant),
      ),
      [],
    );
  });
});
