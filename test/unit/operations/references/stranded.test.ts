import assert from "node:assert/strict";
import { readStranded, strandedWarnings } from "../../../../src/operations/references/stranded.ts";
import { ToolError } from "../../../../src/util/run-tool.ts";
import { object, route, service } from "../../program/guards/references/site.ts";

describe("stranded objects", () => {
  const allowedRoutes = { namespaces: { from: "All" } };
  const gateway = object("gateway.networking.k8s.io/v1/Gateway", "envoy-gateway-system/public", {
    listeners: [{ name: "https", protocol: "HTTPS", port: 443, hostname: "*.x.example.net", allowedRoutes }],
  });
  const pending = object("v1/Service", "home/broker", { type: "LoadBalancer", loadBalancerIP: "192.168.7.215" });

  it("include a Service without an address, unless it belongs to an add-on", () => {
    const others = [service("home/dns", "192.168.7.201"), object("v1/Service", "home/db", { type: "ClusterIP" })];
    assert.deepEqual(strandedWarnings([pending, ...others], []), [
      "no load balancer address: Service home/broker (requests 192.168.7.215); check that the load balancer ranges have a free address that fits",
    ]);
    assert.deepEqual(strandedWarnings([pending], [pending]), []);
  });

  const accepted = { status: { parents: [{ conditions: [{ type: "Accepted", status: "True" }] }] } };
  const cases: [string, object, RegExp][] = [
    [
      "whose Gateway is gone, whatever its status says",
      route({ name: "old" }, undefined, accepted),
      /envoy-gateway-system\/old does not exist/,
    ],
    ["with another host name", route({}, ["x.example.net"]), /no listener of the Gateway/],
    ["with another listener", route({ sectionName: "https-2" }), /^no parent: HTTPRoute shop\/web/],
    ["of a kind that the listener rejects", { ...route(), kind: "TCPRoute" }, /TCPRoute shop\/web/],
    ["that is attached", route({ port: 443 }), /^$/],
    ["with a second parent", route([{ name: "old" }, {}]), /^$/],
    ["of a mesh", route({ group: "", kind: "Service", name: "web" }), /^$/],
  ];
  for (const [title, user, expected] of cases) {
    it(`judge a route ${title}`, () => assert.match(strandedWarnings([gateway, user], []).join(), expected));
  }

  it("are unknown if kubectl cannot read the list of types", async () => {
    const kubectl = (missing: RegExp) => async (_: string, type: string) => {
      if (!missing.test(type)) return JSON.stringify({ items: [] });
      const stderr = `error: the server doesn't have a resource type "${type}"`;
      throw new ToolError(stderr, { code: 1, stdout: "", stderr });
    };
    assert.deepEqual(await readStranded(kubectl(/gateway/), []), []);
    await assert.rejects(readStranded(kubectl(/./), []));
  });
});
