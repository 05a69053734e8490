import assert from "node:assert/strict";
import { planCluster } from "../../../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../../../support/site.ts";

describe("several exit nodes", () => {
  function decisions({ sdn = {}, network = {}, firewall = false, cluster = {} }) {
    const shared = testShared({ sdn: { exitNodes: ["pve02", "pve01"], ...sdn } });
    shared.firewall.enabled = firewall;
    const sol = testCluster({ network: { mode: "sdn", ...network }, ...cluster });
    return planCluster("sol", { shared, clusters: { sol } }).decisions ?? [];
  }

  it("need a decision with SNAT or the firewall", () => {
    for (const site of [{}, { network: { snat: "ipv4" } }, { network: { snat: false }, firewall: true }]) {
      assert.deepEqual(
        decisions(site).map(({ fix, accept }) => [fix.set, fix.isShared, accept.set]),
        [[{ "sdn.primaryExitNode": "pve02" }, true, { "acceptRisks.exit-nodes": true }]],
      );
    }
  });

  for (const [title, site] of Object.entries({
    "with a primary one": { sdn: { primaryExitNode: "pve01" } },
    "once there is only one": { sdn: { exitNodes: ["pve01"] } },
    "if no host tracks connections": { network: { snat: false } },
    "for a cluster outside the zone": { network: { mode: "vlan" } },
    "if the risk is accepted": { cluster: { acceptRisks: { "exit-nodes": true } } },
  })) {
    it(`need none ${title}`, () => assert.deepEqual(decisions(site), []));
  }
});
