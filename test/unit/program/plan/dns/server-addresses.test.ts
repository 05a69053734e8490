import assert from "node:assert/strict";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { downstreamServerWarnings } from "../../../../../src/features/downstream/plan/dns-names.ts";
import { nameServerWarnings } from "../../../../../src/program/plan/dns/server-addresses.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";

describe("a DNS server with a load-balancer address of its cluster", () => {
  function warningsWith(dnsServers: string[]): string[] {
    const files = structuredClone(readStackFiles("examples/own-flux"));
    Object.assign(files.clusters.luna?.machine ?? {}, { dnsServers });
    return nameServerWarnings(planCluster("luna", files));
  }

  it("is accepted next to one outside", () => assert.deepEqual(warningsWith(["192.168.1.200", "192.168.1.1"]), []));

  it("causes a warning if it is the only one", () => {
    assert.deepEqual(warningsWith(["192.168.1.200"]), [
      "all DNS servers of luna (192.168.1.200) are its own load balancers, so its nodes cannot pull images in a first installation or a recovery; add a DNS server outside the cluster to machine.dnsServers",
    ]);
  });

  it("causes the same warning in a downstream cluster", () => {
    const files = structuredClone(readStackFiles("examples/sveltos-flux"));
    const range = planCluster("hub", files).downstream?.addonFacts.shop?.addresses.loadBalancerRanges[0];
    Object.assign(files.clusters.hub?.downstream?.network ?? {}, { dnsServers: range?.split(/[/-]/, 1) });
    assert.match(downstreamServerWarnings(planCluster("hub", files)).join(), /^all DNS servers of shop /);
  });
});
