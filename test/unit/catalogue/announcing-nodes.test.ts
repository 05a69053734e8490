import assert from "node:assert/strict";
import { planCluster } from "../../../src/program/plan/plan.ts";
import { homeShared } from "../../support/home-site.ts";
import { externalNetwork, testCluster, testShared } from "../../support/site.ts";
import { at } from "./planned.ts";

const network = { ...externalNetwork, loadBalancerRanges: ["192.168.1.200-192.168.1.220"] };

function ciliumOf(cluster: object, release: object = {}) {
  const stable = { ...homeShared().releases.stable, defaults: "v1.7", ...release };
  const sol = testCluster({ network, controlPlanes: { count: 3 }, workers: {}, ...cluster });
  const { addons } = planCluster("sol", { shared: testShared({ releases: { stable } }), clusters: { sol } });
  const { objects, warnings = [] } = addons.find(({ name }) => name === "cilium") ?? assert.fail();
  const policy = objects.find(({ kind }) => kind === "CiliumL2AnnouncementPolicy");
  return { selector: at(policy, "spec", "nodeSelector"), warnings };
}

describe("the nodes that answer ARP", () => {
  const workers = { matchExpressions: [{ key: "node-role.kubernetes.io/control-plane", operator: "DoesNotExist" }] };
  const machine = { scheduleOnControlPlanes: true };
  const tainted = { wk: { count: 1, taints: [{ key: "batch", effect: "NoSchedule" }] } };
  const labeled = { wk: { count: 2, labels: { edge: "true" } } };
  const selecting = (l2NodeSelector: object) => ({ addons: { cilium: { settings: { l2NodeSelector } } } });

  const table: [string, object, object, object][] = [
    ["all nodes without workers", {}, {}, {}],
    ["two ordinary workers", { workers: labeled }, {}, workers],
    ["the only worker, if no other node runs pods", { workers: { wk: { count: 1 } } }, {}, workers],
    ["control plane nodes that run pods, also with older defaults", { machine, workers: tainted }, {}, {}],
    ["those with a label", { workers: labeled, ...selecting({ edge: "true" }) }, {}, { matchLabels: { edge: "true" } }],
  ];
  for (const [title, cluster, release, selector] of table) {
    it(`are ${title}`, () => assert.deepEqual(ciliumOf(cluster, release), { selector, warnings: [] }));
  }

  for (const [labels, isMatched] of [
    [{ edge: "yes" }, false],
    [{ egde: "true" }, false],
    [{ "kubernetes.io/hostname": "solwk09" }, false],
    [{ edge: "true", "node-role.kubernetes.io/control-plane": "" }, false],
    [{ "kubernetes.io/hostname": "solwk02" }, true],
    [{ "node-role.kubernetes.io/control-plane": "" }, true],
    [{ "topology.kubernetes.io/zone": "pve01" }, true],
  ] as const) {
    it(`have ${isMatched ? "no" : "a"} warning for ${JSON.stringify(labels)}`, () => {
      const { warnings } = ciliumOf({ workers: labeled, ...selecting(labels) });
      assert.match(warnings.join(), isMatched ? /^$/ : /^l2NodeSelector matches no node/);
    });
  }
});

describe("addresses that no node announces", () => {
  const local = { externalTrafficPolicy: "Local" };
  const warningsOf = (cilium: object, version = "1.20.5") =>
    ciliumOf({ addons: { cilium } }, { cilium: version, kubernetes: "1.34.3" }).warnings;

  it("have a warning for Cilium's gateways with the policy Local, in the versions with that fault", () => {
    const values = { gatewayAPI: local };
    assert.deepEqual(warningsOf({ values }), [
      "with gatewayAPI.externalTrafficPolicy: Local, no node of Cilium 1.20.5 announces its gateways with ARP; remove that value, because Cilium's proxy sees the addresses of clients without it",
    ]);
    const versions = ["1.19.11", "1.20.1", "1.20.2", "1.20.6", "1.21.0"];
    assert.deepEqual(
      versions.filter((version) => warningsOf({ values }, version).join().includes("ARP")),
      ["1.20.2", "1.20.6"],
    );
  });

  const router = { address: "192.168.1.1", asn: 65_000 };
  const table: [string, object, RegExp][] = [
    ["Cilium's Ingresses", { values: { ingressController: { enabled: true, service: local } } }, /its Ingresses/],
    ["a disabled Ingress controller", { values: { ingressController: { service: local } } }, /^$/],
    ["gateways on the host network", { values: { gatewayAPI: { ...local, hostNetwork: { enabled: true } } } }, /^$/],
    ["gateways behind BGP", { settings: { router }, values: { gatewayAPI: local } }, /^$/],
    ["neither ARP nor BGP", { settings: { l2Announcements: false } }, /^no node announces load-balancer addresses/],
    ["ARP that a value disables", { values: { l2announcements: { enabled: false } } }, /^no node announces/],
    [
      "the user's own BGP",
      { settings: { l2Announcements: false }, values: { bgpControlPlane: { enabled: true } } },
      /^$/,
    ],
  ];
  for (const [title, cilium, expected] of table) {
    it(`have ${expected.test("") ? "no" : "a"} warning for ${title}`, () =>
      assert.match(warningsOf(cilium).join(), expected));
  }
});
