import assert from "node:assert/strict";
import { attachmentsOf, gatewayRule } from "../../../../src/operations/references/routes.ts";
import { marked } from "../../../support/marked-objects.ts";

const http = { name: "http", port: 80, protocol: "HTTP" };
const https = (hostname?: string, name = "https") => ({ name, port: 443, protocol: "HTTPS", hostname });
const gatewayAt = (place: string, ...listeners) => marked(`x/v1/Gateway ${place}`, { spec: { listeners } });
const gateway = (...listeners) => gatewayAt("shop/public", ...listeners);
const route = (hostnames?: string[], parents = [{}], title = "HTTPRoute shop/web") =>
  marked(`x/v1/${title}`, { spec: { hostnames, parentRefs: parents.map((each) => ({ name: "public", ...each })) } });

describe("a route", () => {
  const guest = route([], [{ namespace: "shop" }], "HTTPRoute blog/web");
  const allowing = (allowedRoutes: object) => ({ ...http, allowedRoutes });
  const selecting = (matchLabels: object) => allowing({ namespaces: { from: "Selector", selector: { matchLabels } } });
  const namespaces = [
    marked("v1/Namespace shop", { labels: { edge: "no" } }),
    marked("v1/Namespace blog", { labels: { edge: "yes" } }),
  ];
  const cases = [
    ["any host name", route(), http, "*"],
    ["a listener without a host name", route(["a.net"]), http, "a.net"],
    ["a wildcard", route(["a.x.net", "a.y.net", "x.net"]), https("*.x.net"), "a.x.net"],
    ["one name", route(["a.net", "ba.net"]), https("a.net"), "a.net"],
    ["a part of its wildcard", route(["*.x.net"]), https("a.x.net"), "part of *.x.net"],
    ["its listener and port", route([], [{ sectionName: "http", port: 80 }]), http, "*"],
    ["another listener", route([], [{ sectionName: "https" }]), http, ""],
    ["another port", route([], [{ port: 443 }]), http, ""],
    ["another Gateway", route([], [{ name: "other" }, { namespace: "blog" }]), http, ""],
    ["another kind of parent", route([], [{ kind: "Service" }, { group: "istio.io" }]), http, ""],
    ["another protocol", route(), { ...http, protocol: "TCP" }, ""],
    ["an unknown protocol", route(), { ...http, protocol: "HBONE" }, "*"],
    ["its kind", route(), allowing({ kinds: [{ kind: "HTTPRoute" }] }), "*"],
    ["another kind", route(), allowing({ kinds: [{ kind: "GRPCRoute" }] }), ""],
    ["the Gateway's own namespace", guest, http, ""],
    ["all namespaces", guest, allowing({ namespaces: { from: "All" } }), "*"],
    ["its namespace's label", guest, selecting({ edge: "yes" }), "*"],
    ["another label", guest, selecting({ edge: "no" }), ""],
    [
      "the name of its new namespace",
      route([], [{ namespace: "shop" }], "HTTPRoute new/web"),
      selecting({ "kubernetes.io/metadata.name": "new" }),
      "*",
    ],
  ];
  for (const [title, user, listener, expected] of cases) {
    it(`${expected ? "attaches" : "does not attach"} with ${title}`, () => {
      const found = attachmentsOf(user, gateway(listener), namespaces);
      assert.equal(found.map(({ host, isWhole }) => `${isWhole ? "" : "part of "}${host}`).join(), expected);
    });
  }
});

describe("the change of a Gateway", () => {
  const [a, b, both] = [https("a.net"), https("b.net", "second"), route(["a.net", "b.net"])];
  const policy = (...targets) =>
    marked("x/v1/SecurityPolicy shop/login", {
      spec: { targetRefs: targets.map((each) => ({ name: "public", ...each })) },
    });
  const [other, elsewhere] = [gatewayAt("shop/other", http, a), gatewayAt("blog/public", http)];
  const whole = (detail?: string) => ({ detail, isPartial: false });
  const cases = [
    ["its removal", route(), [http, a, b], [elsewhere], { detail: "port 80, port 443" }],
    ["the same listeners", both, [a, b], [gateway(b, a)], undefined],
    ["a removed port", route(["a.net"]), [http, a], [gateway(http)], { detail: "a.net:443" }],
    [
      "a removed host name",
      both,
      [a, b],
      [gateway(http, a)],
      { detail: "b.net:443", loses: "host name", isPartial: false },
    ],
    ["a removed host name and port", both, [http, a, b], [gateway(a)], { detail: "a.net:80, b.net:80, b.net:443" }],
    [
      "a new host name for the old",
      both,
      [http, a],
      [gateway(http, b)],
      { detail: "a.net:443", loses: "host name", isPartial: true },
    ],
    [
      "a wildcard that becomes a name",
      route(["*.net"]),
      [https("*.net")],
      [gateway(a)],
      { detail: "*.net:443", loses: "host name", isPartial: false },
    ],
    ["one name of a wildcard for another", route(["*.net"]), [a], [gateway(b)], undefined],
    [
      "its removal, with a second parent",
      route([], [{}, { name: "other" }]),
      [http],
      [other],
      { detail: "port 80", isPartial: true },
    ],
    ["its removal, for a policy", policy({}), [http], [other, elsewhere], whole()],
    ["a removed listener of a policy", policy({ sectionName: "https" }), [http, a], [gateway(http)], whole("https")],
    ["a removed listener, for a policy of all", policy({}), [http, a], [gateway(http)], undefined],
    ["its removal, for a policy without a target", policy({ sectionName: "gone" }), [http], [], undefined],
    [
      "its removal, for a policy with two targets",
      policy({}, { name: "other" }),
      [http],
      [elsewhere, other],
      { ...whole(), isPartial: true },
    ],
  ];
  for (const [title, user, listeners, providers, expected] of cases) {
    it(`takes ${expected ? "something" : "nothing"} with ${title}`, () => {
      assert.deepEqual(gatewayRule.lossOf(user, gateway(...listeners), { providers, namespaces: [] }), expected);
    });
  }

  it("only narrows it if a listener is removed or edited", () => {
    const narrows = (...listeners) => gatewayRule.narrows(gateway(http, a), gateway(...listeners));
    assert.deepEqual([narrows(b, { ...a, tls: {} }, http), narrows(http)], [false, true]);
    for (const key of ["name", "port", "protocol", "hostname", "allowedRoutes"])
      assert.ok(narrows(http, { ...a, [key]: "x" }), key);
    assert.equal(gatewayRule.narrows(marked("x/v1/Gateway a/b"), gateway(http)), false);
  });

  it("reads routes, policies and namespaces", () => {
    const types = gatewayRule.typesFor().map((type) => type.split(".")[0]);
    for (const type of ["udproutes", "securitypolicies", "namespaces"]) assert.ok(types.includes(type), type);
  });
});
