/** The guard of used objects, together with fixed addresses, kept listeners and a second gateway. */
import assert from "node:assert/strict";
import { types } from "../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { withDeployedListeners } from "../../../../../src/program/plan/kept/listeners.ts";
import type { ClusterPlan } from "../../../../../src/program/plan/plan.ts";
import { judge, object, planOf, route, service, stateOf } from "./site.ts";

const key = "lbipam.cilium.io/ips";
const namespace = "envoy-gateway-system";
const [usual, blog] = ["*.x.example.net", "blog.example.org"];
const ip = (suffix: number): string => `192.168.7.${suffix}`;

function planWith(gateway: object, manifests?: object[], range?: string): ClusterPlan {
  return planOf(
    { "cert-manager": true, "envoy-gateway": { settings: { gateway }, ...(manifests && { manifests }) } },
    range,
  );
}

function internal(address: string, annotations = {}) {
  return object("gateway.networking.k8s.io/v1/Gateway", `${namespace}/internal`, {
    gatewayClassName: "envoy",
    infrastructure: { annotations: { [key]: address, ...annotations } },
    listeners: [{ name: "http", protocol: "HTTP", port: 80, allowedRoutes: { namespaces: { from: "All" } } }],
  });
}

function serviceOf(gateway: string, address: string) {
  const labels = {
    "gateway.envoyproxy.io/owning-gateway-name": gateway,
    "gateway.envoyproxy.io/owning-gateway-namespace": namespace,
  };
  return service(`${namespace}/${gateway}`, address, { labels, annotations: { [key]: address } });
}

describe("the guard of used objects, for a fixed address", () => {
  const before = planWith({ address: ip(220) }, [internal(ip(219))]);
  const live = [serviceOf("public", ip(220)), serviceOf("internal", ip(219)), service("shop/mail", ip(200))];

  it("refuses one that another Service has", async () => {
    const { refusal } = await judge(before, planWith({ address: ip(200) }, [internal(ip(219))]), live);
    assert.equal(
      refusal,
      "the Gateway envoy-gateway-system/public of add-on envoy-gateway would have no address, because the Service shop/mail has 192.168.7.200; choose a free address, or first give that Service another one",
    );
  });

  const table: [string, () => ClusterPlan, RegExp][] = [
    ["a free address", () => planWith({ address: ip(210) }, [internal(ip(219))]), /^$/],
    ["swapped addresses", () => planWith({ address: ip(219) }, [internal(ip(220))]), /^$/],
    ["the address of a removed gateway", () => planWith({ address: ip(219) }), /^$/],
    ["a renamed gateway", () => planWith({ name: "edge", address: ip(220) }, [internal(ip(219))]), /^$/],
    [
      "an address that moves with the range",
      () => planWith({ address: ip(205) }, [internal(ip(206))], `${ip(200)}-${ip(210)}`),
      /^$/,
    ],
    [
      "a shared address",
      () => planWith({ address: ip(220) }, [internal(ip(200), { "lbipam.cilium.io/sharing-key": "mail" })]),
      /^$/,
    ],
    [
      "the address of the other gateway",
      () => planWith({ address: ip(219) }, [internal(ip(219))]),
      /Service \S+internal has/,
    ],
    [
      "a taken address in manifests",
      () => planWith({ address: ip(220) }, [internal(ip(200))]),
      /^the Gateway \S+internal .*mail/,
    ],
  ];
  for (const [title, after, expected] of table) {
    it(`${expected.test("") ? "allows" : "refuses"} ${title}`, async () => {
      assert.match((await judge(before, after(), live)).refusal, expected);
    });
  }

  it("allows the address that the gateway already has", async () => {
    const { refusal, warnings } = await judge(planWith({}), planWith({ address: ip(220) }), live);
    assert.deepEqual([refusal, warnings], ["", []]);
  });

  it("asks nothing without a new address, or if only Git knows the previous one", async () => {
    assert.deepEqual((await judge(before, before, live)).asked, []);
    const direct = stateOf({ ...before, addons: before.addons.filter(({ name }) => name !== "envoy-gateway") });
    const stack = { type: types.deletionGuard, name: "x", urn: `urn:pulumi:x::orrery::${types.deletionGuard}::x` };
    const state = {
      ...direct,
      resources: StoredResources.of([...direct.resources, { ...stack, outputs: { nodes: [], addons: before.addons } }]),
    };
    assert.deepEqual((await judge(before, before, live, { state })).asked, []);
  });

  it("only warns if the cluster does not answer", async () => {
    const { verdict, warnings } = await judge(planWith({}), planWith({ address: ip(220) }), new Error("timeout"));
    assert.equal(verdict.kind, "allowed");
    assert.match(warnings.join(), /^cannot check whether 192\.168\.7\.220 is free for the Gateway/);
  });
});

describe("the guard of used objects, for `spec.addresses` of a Gateway", () => {
  function plan(gatewayClassName: string, value: string, range?: string): ClusterPlan {
    const spec = {
      gatewayClassName,
      addresses: [{ value }],
      listeners: [{ name: "http", protocol: "HTTP", port: 80 }],
    };
    const gateway = { apiVersion: "gateway.networking.k8s.io/v1", kind: "Gateway", metadata: { name: "edge" }, spec };
    return planOf({ shop: { manifests: [gateway] } }, range);
  }
  const labels = { "gateway.networking.k8s.io/gateway-name": "edge" };
  const services = {
    cilium: service("shop/edge", ip(215), { labels, annotations: { "io.cilium/lb-ipam-ips": ip(215) } }),
    istio: service("shop/edge", ip(215), { labels }, { loadBalancerIP: ip(215) }),
  };
  const short = `${ip(200)}-${ip(210)}`;

  for (const [name, own] of Object.entries(services)) {
    it(`follows the address of the class ${name}`, async () => {
      const live = [own, service("shop/mail", ip(200))];
      const refusalFor = async (suffix: number) =>
        (await judge(plan(name, ip(215)), plan(name, ip(suffix), short), live)).refusal;
      assert.equal(await refusalFor(205), "");
      assert.match(await refusalFor(215), /Service shop\/edge .* would lose its address/);
      assert.match(await refusalFor(200), /the Service shop\/mail has/);
    });
  }

  it("does not count it for Envoy Gateway", async () => {
    const live = [service("shop/edge", ip(215), { labels })];
    const { refusal } = await judge(plan("envoy", ip(215)), plan("envoy", ip(205), short), live);
    assert.match(refusal, /Service shop\/edge/);
  });
});

describe("the guard of used objects, for kept listeners and a second gateway", () => {
  function edited(before: ClusterPlan, hostnames: string[]): ClusterPlan {
    const plan = planWith({ hostnames });
    const delivered = () => before.addons.flatMap(({ objects }) => objects);
    return { ...plan, addons: withDeployedListeners(plan.addons, plan.config, delivered, { cluster: "x" }) };
  }
  const before = planWith({ hostnames: [blog, usual] });
  const shop = route({ sectionName: "https-2" });

  for (const hostnames of [["new.example.org", blog, usual], [usual, blog], [usual]]) {
    it(`allows the hostnames ${hostnames.join(", ")}, although the route's hostname has another position`, async () => {
      const { refusal, warnings } = await judge(before, edited(before, hostnames), [shop]);
      assert.deepEqual([refusal, warnings], ["", []]);
    });
  }

  it("refuses to remove the hostname of a route, or to rename its listener", async () => {
    const renamed = planWith({ hostnames: [blog, usual], listenerNames: { [usual]: "shop" } });
    for (const plan of [edited(before, [blog]), renamed])
      assert.match((await judge(before, plan, [shop])).refusal, /HTTPRoute shop\/web .*would lose its parent/);
  });

  it("refuses to remove a second gateway only while it has routes", async () => {
    const [two, one] = [planWith({}, [internal(ip(219))]), planWith({})];
    assert.match(
      (await judge(two, one, [route({ name: "internal" })])).refusal,
      /^cannot remove the Gateway \S+internal/,
    );
    assert.equal((await judge(two, one, [route(), serviceOf("internal", ip(219))])).refusal, "");
  });
});
