import assert from "node:assert/strict";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { configOf, factsOf } from "../addons/facts.ts";
import { planned, refused } from "./planned.ts";

describe("catalogue: trust-manager", () => {
  const table: [string, unknown, string, unknown[]][] = [
    [
      "public authorities and the cluster's own",
      true,
      "cluster-trust",
      [{ useDefaultCAs: true }, { secret: { name: "cluster-ca", key: "tls.crt" } }],
    ],
    [
      "only the cluster's own authorities",
      { settings: { bundle: { name: "inside", publicAuthorities: false, secrets: ["a", "b"] } } },
      "inside",
      [{ secret: { name: "a", key: "tls.crt" } }, { secret: { name: "b", key: "tls.crt" } }],
    ],
  ];
  for (const [what, configured, name, sources] of table) {
    it(`spreads ${what}`, () => {
      const { objects, after } = planned("sol", "trust-manager", configured, { "cert-manager": true }, [
        "secret:cert-manager/a",
        "secret:cert-manager/b",
      ]);
      assert.deepEqual(objects, [
        {
          apiVersion: "trust.cert-manager.io/v1alpha1",
          kind: "Bundle",
          metadata: { name },
          spec: { sources, target: { configMap: { key: "ca-certificates.crt" } } },
        },
      ]);
      assert.deepEqual(after, ["cert-manager"]);
    });
  }

  it("requires cert-manager", () => {
    assert.deepEqual(refused("sol", { "trust-manager": true }), [
      "addons.trust-manager: needs crd:cert-manager.io, which no enabled add-on provides; enable cert-manager",
      "addons.trust-manager.settings.bundle.secrets[0]: names a Secret that no enabled add-on creates; enable cert-manager, or add secret:cert-manager/cluster-ca to provided if another tool creates it",
    ]);
  });

  it("rejects an authority that the cluster does not have", () => {
    assert.deepEqual(refused("sol", { "trust-manager": true, "cert-manager": { settings: { clusterCa: false } } }), [
      "addons.trust-manager.settings.bundle.secrets[0]: names a Secret that no enabled add-on creates; add secret:cert-manager/cluster-ca to provided if another tool creates it",
    ]);
  });
});

describe("catalogue: cert-manager without IPv4", () => {
  it("asks public DNS servers at their IPv6 addresses", () => {
    const facts = factsOf("sol");
    const podSubnets = facts.addresses.podSubnets.filter((cidr) => cidr.includes(":"));
    const addresses = { ...facts.addresses, podSubnets };
    const { addons } = planAddons(configOf({ addons: { "cert-manager": true } }), { ...facts, addresses });
    assert.equal(
      addons.find(({ name }) => name === "cert-manager")?.values.dns01RecursiveNameservers,
      "https://[2606:4700:4700::1111]/dns-query,https://[2620:fe::fe]/dns-query",
    );
  });
});

describe("catalogue: the DNS servers of cert-manager", () => {
  it("get the port that cert-manager requires", () => {
    const dnsServers = ["10.0.0.1", "fd00::1", "10.0.0.2:5353", "[fd00::2]:5353", "https://dns.example.net/dns-query"];
    assert.equal(
      planned("sol", "cert-manager", { settings: { dnsServers } }).values.dns01RecursiveNameservers,
      "10.0.0.1:53,[fd00::1]:53,10.0.0.2:5353,[fd00::2]:5353,https://dns.example.net/dns-query",
    );
  });

  it("are refused if cert-manager could not use them", () => {
    const wrong = ["dns.example.net", "127.0.0.53", "10.0.0.1:0", "10.0.0.1:70000", "10.0.0.1,10.0.0.2", "https://"];
    for (const server of [...wrong, "http://10.0.0.1", "https://a.example.net,b"]) {
      const problems = refused("sol", { "cert-manager": { settings: { dnsServers: [server] } } });
      assert.match(problems.join("\n"), /^addons.cert-manager.settings.dnsServers\[0\]: .*"192.168.1.1".*$/, server);
    }
  });
});

describe("catalogue: cert-manager without the Gateway API", () => {
  const solver = { type: "gateway", gateway: "public", namespace: "envoy-gateway-system" };
  const acme = { email: "admin@example.net", solver };

  it("restarts when it gets the Gateway API, because it reads its configuration only then", () => {
    const annotationsWith = (gatewayApi: boolean) =>
      planned("sol", "cert-manager", { settings: { gatewayApi } }).values.podAnnotations;
    assert.notDeepEqual(annotationsWith(false), annotationsWith(true));
  });

  it("is rejected if a gateway or a challenge needs it", () => {
    const gateway = { settings: { gateway: {} } };
    const problem = "addons.cert-manager.settings.gatewayApi: is needed for";
    assert.deepEqual(
      refused("sol", { "cert-manager": { settings: { gatewayApi: false, acme } }, "envoy-gateway": gateway }),
      [`${problem} acme.solver and the gateway of envoy-gateway; true`],
    );
    assert.deepEqual(
      refused("sol", { "cert-manager": { settings: { gatewayApi: false } }, "envoy-gateway": gateway }),
      [`${problem} the gateway of envoy-gateway; true`],
    );
    assert.deepEqual(
      refused("sol", { "cert-manager": { settings: { gatewayApi: false } }, "envoy-gateway": true }),
      [],
    );
  });
});
