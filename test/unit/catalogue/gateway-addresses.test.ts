import assert from "node:assert/strict";
import { describe as sentenceOf } from "../../../src/config/problems.ts";
import { checkCluster } from "../../../src/program/plan/plan.ts";
import { platformConfig } from "../../support/platform.ts";
import { testCluster, testShared } from "../../support/site.ts";
import { at, type Cluster, planned, refused } from "./planned.ts";

const key = "lbipam.cilium.io/ips";
const needs = { "cert-manager": true };
const envoy = (cluster: Cluster, gateway: object, more = {}) =>
  planned(cluster, "envoy-gateway", { settings: { gateway }, ...more }, needs);
const warningsOf = (...args: Parameters<typeof envoy>) =>
  (envoy(...args).warnings ?? []).filter((text) => !text.includes("end of life"));

describe("the fixed address of a gateway", () => {
  it("is requested by the Service of that gateway only, and never as an external IP", () => {
    const { objects } = envoy("sol", { address: ["10.101.27.200", "fd00:101:1b::c8"] });
    assert.deepEqual(
      objects.map(
        ({ spec }) => at(spec, "provider", "kubernetes", "envoyService", "annotations") ?? at(spec, "addresses"),
      ),
      [undefined, undefined, { [key]: "10.101.27.200,fd00:101:1b::c8" }, undefined],
    );
  });

  const outside = "is not a load-balancer address of the cluster; a host address in 192.168.11.0/24";
  for (const [address, expected] of [
    ["192.168.11.1", undefined],
    ["192.168.11.254", undefined],
    ["192.168.11.0", outside],
    ["192.168.11.255", outside],
    ["192.168.10.200", outside],
    ["fd00::1", "is an IPv6 address, which the cluster's pods do not have"],
  ]) {
    it(`${expected ? "cannot" : "can"} be ${address}`, () => {
      assert.deepEqual(
        refused("terra", { ...needs, "envoy-gateway": { settings: { gateway: { address } } } }),
        expected ? [`addons.envoy-gateway.settings.gateway.address: ${expected}`] : [],
      );
    });
  }

  it("is neither a prefix nor two addresses of one family", () => {
    for (const address of ["192.168.11.5/24", ["192.168.11.5", "192.168.11.6"]]) {
      const problems = refused("terra", { ...needs, "envoy-gateway": { settings: { gateway: { address } } } });
      assert.match(problems.join(), /^addons\.envoy-gateway\.settings\.gateway\.address: .*per family/);
    }
  });

  it("is not the address of another add-on", () => {
    const tinkerbell = { settings: { address: "10.101.27.10", artifactsAddress: "10.101.27.11" } };
    const gateway = { address: "10.101.27.11" };
    assert.deepEqual(refused("sol", { ...needs, tinkerbell, "envoy-gateway": { settings: { gateway } } }), [
      "addons.envoy-gateway.settings.gateway.address: is already the address of the add-on tinkerbell",
    ]);
  });

  it("is compared with the real range of a downstream cluster, not with that of the template", () => {
    const problemsWith = (address: string): string[] => {
      const addons = { ...needs, "envoy-gateway": { settings: { gateway: { address } } } };
      const sol = testCluster(platformConfig({ clusters: { media: { id: 1, addons } } }));
      return checkCluster("sol", { shared: testShared(), clusters: { sol } }).problems.map(sentenceOf);
    };
    assert.deepEqual(problemsWith("10.10.50.20"), []);
    assert.match(problemsWith("240.77.16.5").join(), /media\.addons\.envoy-gateway\S+address: .*in 10\.10\.50\.16\/28/);
  });

  it("has a warning if the gateway loses an address family", () => {
    assert.deepEqual(warningsOf("sol", { address: "10.101.27.200" }), [
      "gateway.address has no IPv6 address, so the gateway gets none; to serve both families, add one from fd00:101:1b::/120",
    ]);
    assert.deepEqual(warningsOf("sol", { address: ["10.101.27.200", "fd00:101:1b::c8"] }), []);
    assert.deepEqual(warningsOf("terra", { address: "192.168.11.200" }), []);
  });

  it("has a warning if it is an annotation of the Gateway", () => {
    for (const name of [key, "io.cilium/lb-ipam-ips"]) {
      assert.deepEqual(warningsOf("terra", { annotations: { [name]: "192.168.11.200" } }), [
        `${key} has no effect in gateway.annotations; move the address to gateway.address`,
      ]);
    }
  });
});

describe("the fixed address of a gateway in manifests", () => {
  const pinned = (address: string) => ({ infrastructure: { annotations: { [key]: address } } });
  const misplaced = /^the Gateway internal only gets a fixed load-balancer address from lbipam\S+ in spec\.infra\S+$/;
  const table: [string, object, RegExp][] = [
    ["a free address", pinned("192.168.11.201"), /^$/],
    ["no address", {}, /^$/],
    ["another class", { gatewayClassName: "other", addresses: [{ value: "192.168.11.201" }] }, /^$/],
    ["the address of the first gateway", pinned("192.168.11.200"), /already the address of the add-on envoy-gateway/],
    ["an address outside the ranges", pinned("192.168.12.1"), /^the Gateway internal: is not a load-balancer address/],
    ["a prefix", pinned("192.168.11.201/24"), /^the Gateway internal: is not an IP address/],
    ["spec.addresses", { addresses: [{ value: "192.168.11.201" }] }, misplaced],
  ];
  for (const [title, spec, expected] of table) {
    it(`has ${expected.test("") ? "no" : "a"} warning with ${title}`, () => {
      const gateway = { apiVersion: "gateway.networking.k8s.io/v1", kind: "Gateway", metadata: { name: "internal" } };
      const manifests = [{ ...gateway, spec: { gatewayClassName: "envoy", ...spec } }];
      assert.match(warningsOf("terra", { address: "192.168.11.200" }, { manifests }).join("\n"), expected);
    });
  }
});
