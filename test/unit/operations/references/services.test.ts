import assert from "node:assert/strict";
import { idOfObject } from "../../../../src/operations/observed/gitops-objects.ts";
import { poolRule, requestedAddresses } from "../../../../src/operations/references/addresses.ts";
import { announcementRules } from "../../../../src/operations/references/announcements.ts";
import { gatewayOf, withPlannedRequest } from "../../../../src/operations/references/gateway-services.ts";
import { marked } from "../../../support/marked-objects.ts";

const having = (...ingress) => ({ status: { loadBalancer: { ingress } } });
const service = (spec: object = {}, ...marks) =>
  marked(
    "v1/Service shop/web",
    { spec: { type: "LoadBalancer", ...spec } },
    having({ ip: "10.0.0.7" }, { hostname: "a" }),
    ...marks,
  );
const pinned = (text: string, key = "lbipam.cilium.io/ips") => ({ annotations: { [key]: text } });
const selector = (key: string, value: string) => ({ matchLabels: { [`io.kubernetes.service.${key}`]: value } });

describe("the address of a Service", () => {
  const pool = (block: object, spec: object = {}, name = "default") =>
    marked(`x/v2/Pool ${name}`, { spec: { blocks: [block], ...spec } });
  const [all, reserved] = [{ cidr: "10.0.0.0/24" }, { allowFirstLastIPs: "No" }];
  const other = (spec: object) => pool(all, spec, "other");
  const lost = "10.0.0.7";
  const cases = [
    ["its pool is removed", service(), [], lost],
    ["a pool has it alone", service(), [pool({ start: lost })]],
    ["the second of two blocks has it", service(), [pool({}, { blocks: [{ cidr: "wrong" }, all] })]],
    ["a pool has no blocks", service(), [marked("x/v2/Pool a")], lost],
    ["a range ends with it", service(), [pool({ start: "10.0.0.1", stop: lost }, reserved)]],
    ["a prefix ends with it", service(), [pool({ cidr: "10.0.0.4/30" })]],
    ["a prefix reserves its last address", service(), [pool({ cidr: "10.0.0.4/30" }, reserved)], lost],
    [
      "a prefix reserves its first address",
      service({ loadBalancerIP: "10.0.0.4" }),
      [pool({ cidr: "10.0.0.4/30" }, reserved)],
      "10.0.0.4",
    ],
    [
      "it is between the reserved addresses",
      service({}, pinned("10.0.0.5,10.0.0.6")),
      [pool({ cidr: "10.0.0.4/30" }, reserved)],
    ],
    ["a prefix is too small to reserve any", service(), [pool({ cidr: "10.0.0.6/31" }, reserved)]],
    ["its pool is disabled", service(), [pool(all, { disabled: true })]],
    ["another pool is disabled", service(), [other({ disabled: true })], lost],
    [
      "another pool selects it",
      service(),
      [other({ disabled: true }), other({ serviceSelector: selector("name", "web") })],
    ],
    ["another pool selects its namespace", service(), [other({ serviceSelector: selector("namespace", "shop") })]],
    ["another pool selects other Services", service(), [other({ serviceSelector: selector("name", "api") })], lost],
    ["it requests some of the pool's", service({}, pinned("10.0.0.1, 10.9.0.1,10.0.0.2")), [], "10.0.0.1, 10.0.0.2"],
    ["it has Cilium's class", service({ loadBalancerClass: "io.cilium/l2-announcer" }), [], lost],
    ["it has another class", service({ loadBalancerClass: "metallb" }), []],
    ["it is not a load balancer", service({ type: "ClusterIP" }), []],
    ["it is of another kind", service({}, { kind: "Shop" }), []],
    ["it has none", service({}, { status: undefined }), []],
    ["its status is empty", service({}, { status: {} }), []],
  ];
  for (const [title, user, providers, detail] of cases) {
    it(`is ${detail ? "lost" : "not lost"} if ${title}`, () => {
      assert.deepEqual(poolRule.lossOf(user, pool(all), { providers }), detail && { detail });
    });
  }

  it("can only be lost if a range becomes smaller, or the pool selects other Services", () => {
    const [half, rest] = [{ cidr: "10.0.0.0/25" }, { cidr: "10.0.1.0/24" }];
    const [web, api] = ["web", "api"].map((name) => ({ serviceSelector: selector("name", name) }));
    const edits = [
      [pool(half), pool(all, { blocks: [rest, all] }), false],
      [pool(all, { blocks: [half, all] }), pool(half), true],
      [pool(all, web), pool(all), false],
      [pool(all, web), pool(all, web), false],
      [pool(all, web), pool(all, api), true],
      [pool(all), pool(all, web), true],
    ];
    for (const [before, after, expected] of edits) assert.equal(poolRule.narrows(before, after), expected);
    assert.deepEqual(poolRule.typesFor(), ["services"]);
  });

  it("is requested in its spec, or with the old annotation", () => {
    const user = service({ loadBalancerIP: " 10.0.0.1 " }, pinned("10.0.0.2,wrong,10.0.0.2", "io.cilium/lb-ipam-ips"));
    assert.deepEqual(requestedAddresses(user), ["10.0.0.1", "10.0.0.2"]);
  });
});

describe("the announcement of a Service", () => {
  const l2 = (spec: object = {}) =>
    marked("x/v2/CiliumL2AnnouncementPolicy a", { spec: { loadBalancerIPs: true, ...spec } });
  const ofServices = { advertisementType: "Service", service: { addresses: ["LoadBalancerIP"] }, selector: {} };
  const bgp = (...edits) =>
    marked("x/v2/CiliumBGPAdvertisement a", {
      spec: { advertisements: edits.map((each) => ({ ...ofServices, ...each })) },
    });
  const on = (matchLabels: object) => l2({ nodeSelector: { matchLabels } });
  const [api, lost, partly] = [
    selector("name", "api"),
    { detail: "10.0.0.7", isPartial: false },
    { detail: "10.0.0.7", isPartial: true },
  ];
  const useless = [
    { advertisementType: "PodCIDR" },
    { service: undefined },
    { service: {} },
    { service: { addresses: ["ClusterIP"] } },
    { selector: undefined },
    { selector: api },
  ];
  const cases = [
    ["ARP is removed", service(), l2(), [], lost],
    ["another policy remains", service(), l2(), [bgp({}), l2()]],
    ["only BGP remains", service(), l2(), [bgp({ selector: api }, {})], partly],
    ["only ARP remains", service(), bgp({}), [l2()], partly],
    [
      "other policies skip it",
      service(),
      l2(),
      [l2({ loadBalancerIPs: false }), l2({ serviceSelector: api }), marked("x/v2/Other a")],
      lost,
    ],
    [
      "other advertisements skip it",
      service(),
      bgp({}),
      [bgp(...useless), marked("x/v2/CiliumBGPAdvertisement b")],
      lost,
    ],
    ["no node has the new labels", service(), l2(), [on({ edge: "yes" })], lost, (labels) => !labels.edge],
    ["it has that method's class", service({ loadBalancerClass: "io.cilium/l2-announcer" }), l2(), [bgp({})], lost],
    ["it has the other method's class", service({ loadBalancerClass: "io.cilium/l2-announcer" }), bgp({}), []],
    ["it has no address", service({}, { status: {} }), l2(), []],
    ["it has no status", service({}, { status: undefined }), l2(), []],
    ["it is not a load balancer", service({ type: "ClusterIP" }), l2(), []],
  ];
  for (const [title, user, provider, providers, expected, hasNodeWith] of cases) {
    it(`is ${expected ? "lost" : "not lost"} if ${title}`, () => {
      assert.deepEqual(announcementRules[provider.kind].lossOf(user, provider, { providers, hasNodeWith }), expected);
    });
  }

  it("can only be lost if fewer nodes or Services are selected", () => {
    const edits = [
      [on({ a: "1", b: "1" }), on({ a: "1" }), false],
      [on({ a: "1" }), on({ a: "1", b: "1" }), true],
      [l2(), l2({ serviceSelector: api }), true],
      [l2({ loadBalancerIPs: false }), l2(), false],
      [bgp({}), bgp({ selector: api }, {}), false],
      [bgp({ selector: api }, {}), bgp({}), true],
      [bgp({ selector: undefined }, { advertisementType: "PodCIDR" }), bgp(), false],
    ];
    for (const [before, after, expected] of edits)
      assert.equal(announcementRules[before.kind].narrows(before, after), expected);
    assert.deepEqual(announcementRules.CiliumBGPAdvertisement.typesFor(), ["services", "nodes"]);
  });
});

describe("the Service of a Gateway", () => {
  const gateway = (spec: object) => marked("gateway.networking.k8s.io/v1/Gateway shop/public", { spec });
  const ofGateway = { labels: { "gateway.networking.k8s.io/gateway-name": "public" } };
  const live = service({ loadBalancerIP: "10.0.0.9" }, ofGateway);
  const planned = (object, ...all) => withPlannedRequest(object, new Map(all.map((each) => [idOfObject(each), each])));
  const addresses = [{ value: "10.0.0.1" }, { value: "10.0.0.2" }];
  const proxy = marked("gateway.envoyproxy.io/v1alpha1/EnvoyProxy shop/proxy", {
    spec: { provider: { kubernetes: { envoyService: pinned("10.0.0.4") } } },
  });
  for (const [title, spec, expected] of [
    ["Cilium's addresses", { gatewayClassName: "cilium", addresses }, "10.0.0.1,10.0.0.2"],
    ["Istio's first address", { gatewayClassName: "istio", addresses }, "10.0.0.1"],
    ["its old address with Envoy Gateway", { gatewayClassName: "envoy", addresses }, "10.0.0.9"],
    ["its old address without a new one", { gatewayClassName: "cilium" }, "10.0.0.9"],
    [
      "the annotation's address",
      { gatewayClassName: "cilium", addresses, infrastructure: pinned("10.0.0.3") },
      "10.0.0.3",
    ],
    [
      "the EnvoyProxy's address",
      { infrastructure: { ...pinned("10.0.0.3"), parametersRef: { name: "proxy" } } },
      "10.0.0.4",
    ],
  ]) {
    it(`requests ${title}`, () => {
      const next = planned(live, gateway(spec), proxy);
      assert.equal(requestedAddresses(next).join(), expected);
      assert.deepEqual([next.metadata.name, next.spec.type], ["web", "LoadBalancer"]);
    });
  }

  it("gets the Gateway's labels, unlike other objects", () => {
    const labeled = gateway({ infrastructure: { labels: { edge: "yes" } } });
    assert.deepEqual(planned(live, labeled).metadata.labels, { ...ofGateway.labels, edge: "yes" });
    for (const other of [service(), { ...live, kind: "Pod" }]) assert.equal(planned(other, labeled), other);
  });

  it("can be in the namespace of Envoy Gateway", () => {
    const owner = "gateway.envoyproxy.io/owning-gateway";
    const labels = { [`${owner}-name`]: "public", [`${owner}-namespace`]: "shop" };
    assert.equal(gatewayOf(marked("v1/Service envoy/a", { labels })), idOfObject(gateway({})));
  });
});
