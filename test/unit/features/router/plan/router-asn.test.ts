import assert from "node:assert/strict";
import { readStackFiles } from "../../../../../src/config/index.ts";
import { describe as sentence } from "../../../../../src/config/problems.ts";
import { routerAsnProblems, routerAsnWarnings } from "../../../../../src/features/router/plan/router-asn.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { checkCluster, planCluster } from "../../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

const hostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGMHW9oBS79XcLTkepDmKBBrVU8TDAxqOTda+Ddvo5v0";
const sdn = { mode: "sdn", router: "edge" };

function site(clusters: Record<string, Record<string, unknown>>, asn?: number) {
  const routers = { edge: { host: "10.0.0.1", hostKey, asn }, other: { host: "10.0.0.2", hostKey } };
  const parsed = Object.entries(clusters).map(([stack, value]) => [stack, testCluster(value, stack)] as const);
  return { shared: testShared({ routers }), clusters: Object.fromEntries(parsed) };
}

function management(network: object, downstreamNetwork: object) {
  return { network, downstream: { network: downstreamNetwork, clusters: { dev: { id: 1 } } } };
}

describe("the ASN of a router that peers with the Proxmox hosts", () => {
  it("cannot be the default for downstream clusters", () => {
    const { problems } = checkCluster("sol", site({ sol: management(sdn, { router: "edge" }) }), {
      deployed: deployedIn(StoredResources.none),
    });
    assert.deepEqual(
      problems.map(sentence).filter((line) => line.includes("ASN")),
      [
        "Pulumi.sol.yaml: orrery:cluster.downstream.network.routerAsn: is also the ASN of the Proxmox hosts, which peer with edge for stack sol (found 4200001000, expected another ASN for the router, such as 65000)",
      ],
    );
  });

  it("only causes a warning in a deployed cluster", () => {
    const deployed = { ...deployedIn(StoredResources.none), nodes: new Map([["solcp01", {}]]) };
    const { problems, plan } = checkCluster("sol", site({ sol: management(sdn, { router: "edge" }) }), { deployed });
    assert.doesNotMatch(problems.map(sentence).join(), /ASN/);
    assert.deepEqual(
      plan?.tolerated?.map(({ path }) => path),
      ["downstream.network.routerAsn"],
    );
  });

  it("is reported once if the shared stack file sets it", () => {
    const files = site({ sol: management(sdn, { router: "edge" }) }, 4_200_001_000);
    assert.deepEqual(routerAsnProblems("sol", files).map(sentence), [
      'network.router: has the ASN of the Proxmox hosts, 4200001000 (found "edge"; set routers.edge.asn in orrery:shared to another ASN for the router, such as 65000)',
    ]);
  });

  it("is reported for both stacks if a cluster in a VLAN sets it", () => {
    const luna = { id: 102, network: { mode: "vlan", router: "edge" } };
    const files = site({ sol: { network: sdn }, luna, terra: { id: 103 } });
    assert.deepEqual(
      ["sol", "luna", "terra"].map((stack) => routerAsnProblems(stack, files).map(sentence)),
      [
        [
          'network.router: has the ASN of the Proxmox hosts, 4200001000 (found "edge"; set network.bgp.peerAsn of stack luna to another ASN for the router, such as 65000)',
        ],
        [
          "network.bgp.peerAsn: is also the ASN of the Proxmox hosts, which peer with edge for stack sol (found 4200001000, expected another ASN for the router, such as 65000)",
        ],
        [],
      ],
    );
  });

  for (const [what, sol] of Object.entries({
    "another ASN": management(sdn, { router: "edge", routerAsn: 65_000 }),
    "two routers": management(sdn, { router: "other" }),
    "a management cluster in a VLAN": management({ mode: "vlan", router: "edge" }, { router: "edge" }),
    "downstream clusters without BGP": management(sdn, { announcements: "l2" }),
  })) {
    it(`causes no problem or warning with ${what}`, () => {
      assert.deepEqual(routerAsnProblems("sol", site({ sol })), []);
      assert.deepEqual(routerAsnWarnings(testCluster(sol), [{ asn: 4210101011 }]), []);
    });
  }

  it("differs in the platform example, and causes a warning with the default", () => {
    const { config, facts } = planCluster("sol", readStackFiles("examples/platform"));
    assert.deepEqual(routerAsnWarnings(config, facts.nodes), []);
    assert.deepEqual(routerAsnWarnings(testCluster(management({ mode: "sdn" }, {})), facts.nodes), [
      "downstream.network.routerAsn is 4200001000, the ASN of the Proxmox hosts, so the hosts cannot peer with the router 10.10.40.1; set it to another ASN for the router, such as 65000",
    ]);
  });
});
