import assert from "node:assert/strict";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { configOf, factsOf } from "../addons/facts.ts";
import { at, type Cluster, planned, refused } from "./planned.ts";

describe("catalogue: envoy-gateway", () => {
  it("accepts traffic on every node if the node that answers ARP may not run a proxy", () => {
    const policies = (cluster: Cluster, cilium: unknown = true) =>
      planned(cluster, "envoy-gateway", { settings: { gateway: {} } }, { "cert-manager": true, cilium })
        .objects.filter(({ kind }) => kind === "EnvoyProxy")
        .map(({ spec }) => at(spec, "provider", "kubernetes", "envoyService", "externalTrafficPolicy"));
    assert.deepEqual(policies("luna"), ["Cluster", "Cluster"]);
    assert.deepEqual(policies("terra"), ["Cluster", "Cluster"]);
    // BGP announces an address only on nodes with a proxy. The default preserves the clients' addresses.
    assert.deepEqual(policies("sol"), [undefined, undefined]);
    assert.deepEqual(policies("luna", { settings: { l2Announcements: false } }), [undefined, undefined]);
  });

  const families: [Cluster, string][] = [
    ["sol", "DualStack"],
    ["terra", "IPv4"],
  ];
  for (const [cluster, family] of families) {
    it(`listens on the address families of ${cluster}`, () => {
      const { objects } = planned(cluster, "envoy-gateway");
      assert.deepEqual(
        objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`),
        ["EnvoyProxy envoy", "GatewayClass envoy"],
      );
      assert.equal(at(objects[0]?.spec, "ipFamily"), family);
      assert.equal(at(objects[1]?.spec, "parametersRef", "name"), objects[0]?.metadata.name);
    });
  }

  it("uses the same version of the Gateway API as the release's Cilium", () => {
    assert.equal(planned("sol", "envoy-gateway").version, "v1.5.9");
    assert.equal(planned("sol", "gateway-api").version, "1.3.0");
  });

  it("keeps the gateway's own wildcards away from Pi-hole", () => {
    const gateway = { hostnames: ["*.apps.example.net", "www.example.net"] };
    const others = { "cert-manager": true, "envoy-gateway": { settings: { gateway } } };
    const { values } = planned("luna", "external-dns-pihole", { settings: { url: "http://10.0.0.2" } }, others);
    assert.deepEqual(values.excludeDomains, [`*.${factsOf("luna").domain}`, "*.apps.example.net"]);
  });

  it("creates a gateway with a certificate for the cluster's host names", () => {
    const selection = { settings: { gateway: {} } };
    const { objects, after } = planned("luna", "envoy-gateway", selection, { "cert-manager": true });
    const gateway = objects.at(-1);
    assert.deepEqual(gateway?.metadata, {
      name: "public",
      namespace: "envoy-gateway-system",
      annotations: { "cert-manager.io/cluster-issuer": "cluster-ca" },
    });
    const allowedRoutes = { namespaces: { from: "All" } };
    assert.deepEqual(at(gateway?.spec, "listeners"), [
      { name: "http", protocol: "HTTP", port: 80, allowedRoutes },
      {
        name: "https",
        protocol: "HTTPS",
        port: 443,
        hostname: "*.luna.example.net",
        tls: {
          mode: "Terminate",
          certificateRefs: [{ kind: "Secret", name: "public-wildcard-luna-example-net" }],
        },
        allowedRoutes,
      },
    ]);
    assert.deepEqual(after, ["cert-manager"]);
  });

  const withRelease = (versions: object, gateway: object = {}) => {
    const facts = factsOf("sol");
    const release = { ...facts.release, gatewayApi: undefined, ...versions };
    const addons = { "cert-manager": true, "envoy-gateway": { settings: { gateway } } };
    return planAddons(configOf({ addons }), { ...facts, release });
  };
  const newest = { cilium: "1.20.5", gatewayApi: "1.6.1" };

  it("warns unless the release has the newest Gateway API", () => {
    const warnings = (versions: object) => withRelease(versions).addons.flatMap((addon) => addon.warnings ?? []);
    const old = "is past its end of life and gets no security fixes; set";
    const hint = "gatewayApi: 1.6.1 in the release stable";
    assert.deepEqual(warnings(newest), []);
    assert.deepEqual(warnings({ cilium: "1.20.5" }), [
      `the gateways of Cilium 1.20.5 need version 1.6.1; set ${hint}`,
      `Envoy Gateway v1.8.3 ${old} ${hint}, see docs/traffic.md`,
    ]);
    assert.deepEqual(warnings({ ...newest, cilium: "1.19.11" }), [
      "version 1.6.1 needs Cilium 1.20, so the cluster gets 1.4.1",
      `Envoy Gateway v1.7.5 ${old} Cilium 1.20 and ${hint}, see docs/traffic.md`,
    ]);
  });

  it("forwards TLS connections for other host names than its own", () => {
    const passthrough = ["*.example.net"];
    const { objects = [] } =
      withRelease(newest, { passthrough }).addons.find(({ name }) => name === "envoy-gateway") ?? {};
    assert.deepEqual((at(objects.at(-1)?.spec, "listeners") as object[]).at(-1), {
      name: "tls",
      protocol: "TLS",
      port: 443,
      hostname: "*.example.net",
      tls: { mode: "Passthrough" },
      allowedRoutes: { namespaces: { from: "All" } },
    });
    const { problems } = withRelease({ cilium: "1.19.11" }, { passthrough, hostnames: passthrough });
    assert.deepEqual(
      problems.map(({ message }) => message),
      [
        "needs the kind TLSRoute of a newer Gateway API",
        "is also in gateway.hostnames, so Envoy Gateway would serve neither listener",
      ],
    );
  });

  it("is only installed by Pulumi with Cilium 1.20, whose Gateway API protects its definitions", () => {
    const problems = (cilium: string, delivery: string) => {
      const facts = factsOf("sol");
      const addons = { flux: true, "envoy-gateway": { delivery } };
      return planAddons(configOf({ addons }), { ...facts, release: { ...facts.release, cilium } }).problems;
    };
    assert.deepEqual([problems("1.19.11", "flux"), problems("1.20.5", "direct")], [[], []]);
    assert.deepEqual(problems("1.20.5", "flux"), [
      {
        path: "addons.envoy-gateway",
        message:
          "cannot be installed by flux: it would replace the definitions of the Gateway API, which refuse that from Cilium 1.20 on",
        hint: "set addons.envoy-gateway.delivery to direct",
      },
    ]);
  });

  it("keeps the name of the first listener with more host names, because routes refer to it", () => {
    const names = (...hostnames: string[]) => {
      const selection = { settings: { gateway: { hostnames } } };
      const { objects } = planned("luna", "envoy-gateway", selection, { "cert-manager": true });
      return (at(objects.at(-1)?.spec, "listeners") as { name: string }[]).map(({ name }) => name);
    };
    assert.deepEqual(names("a.example.net"), ["http", "https"]);
    assert.deepEqual(names("a.example.net", "b.example.net"), ["http", "https", "https-2"]);
  });

  it("sets an external target for the routes' DNS records", () => {
    const annotations = { "outside/target": "0815.cfargotunnel.com" };
    const selection = { settings: { gateway: { annotations } } };
    const { objects } = planned("luna", "envoy-gateway", selection, { "cert-manager": true });
    assert.deepEqual(objects.at(-1)?.metadata.annotations, {
      "outside/target": "0815.cfargotunnel.com",
      "cert-manager.io/cluster-issuer": "cluster-ca",
    });
  });

  it("rejects reserved names for the gateway", () => {
    for (const name of ["envoy", "envoy-gateway"]) {
      assert.deepEqual(refused("sol", { "cert-manager": true, "envoy-gateway": { settings: { gateway: { name } } } }), [
        "addons.envoy-gateway.settings.gateway.name: is reserved by Envoy Gateway",
      ]);
    }
  });

  const wrongNames: [hostnames: string[], problem: string][] = [
    [["https://a.example.net"], "hostnames[0]: is not valid; a DNS name or an IP address, without scheme and port"],
    [["*.a.example.net", "*.b.example.net", "*.a.example.net"], "hostnames: is not valid; each name once"],
  ];
  for (const [hostnames, problem] of wrongNames) {
    it(`rejects the host names ${hostnames.join(", ")}, which the Gateway API does not accept`, () => {
      const wanted = { "cert-manager": true, "envoy-gateway": { settings: { gateway: { hostnames } } } };
      assert.deepEqual(refused("sol", wanted), [`addons.envoy-gateway.settings.gateway.${problem}`]);
    });
  }

  it("spreads the proxies of a gateway over the nodes", () => {
    const { objects } = planned("luna", "envoy-gateway", { settings: { gateway: {} } }, { "cert-manager": true });
    const labels = objects
      .filter(({ kind }) => kind === "EnvoyProxy")
      .map(({ spec }) => {
        const pod = at(spec, "provider", "kubernetes", "envoyDeployment", "pod");
        return at(pod, "topologySpreadConstraints", 0, "labelSelector", "matchLabels");
      });
    const all = { "app.kubernetes.io/name": "envoy", "app.kubernetes.io/component": "proxy" };
    assert.deepEqual(labels, [all, { ...all, "gateway.envoyproxy.io/owning-gateway-name": "public" }]);
  });

  it("requires an issuer for the gateway's certificates", () => {
    assert.deepEqual(refused("sol", { "envoy-gateway": { settings: { gateway: {} } } }), [
      "addons.envoy-gateway: needs crd:cert-manager.io, which no enabled add-on provides; enable cert-manager",
      "addons.envoy-gateway.settings.gateway.issuer: names a ClusterIssuer that no enabled add-on creates; enable cert-manager, or set addons.cert-manager.settings.clusterCa, or add cluster-issuer:cluster-ca to provided if another tool creates it",
    ]);
  });

  const byAcme = (gateway: Record<string, unknown>, solver: Record<string, unknown>) => ({
    "cert-manager": { settings: { acme: { email: "ops@example.net", solver } } },
    "envoy-gateway": { settings: { gateway: { issuer: "acme", ...gateway } } },
  });
  const overGateway = { type: "gateway", gateway: "public", namespace: "envoy-gateway-system" };
  const inDns = { type: "cloudflare", zones: ["example.net"] };

  it("only uses ACME for names that it can validate", () => {
    assert.deepEqual(refused("sol", byAcme({}, inDns)), []);
    assert.deepEqual(refused("sol", byAcme({ hostnames: ["shop.example.net"] }, overGateway)), []);
    assert.deepEqual(refused("sol", byAcme({}, overGateway)), [
      "addons.envoy-gateway.settings.gateway.hostnames: requests a certificate for *.sol.example.net from the issuer acme, but a wildcard cannot be validated over a gateway; name the hosts, or set addons.cert-manager.settings.acme.solver to cloudflare",
    ]);
    assert.deepEqual(refused("sol", byAcme({ hostnames: ["example.net", "shop.example.org"] }, inDns)), [
      "addons.envoy-gateway.settings.gateway.hostnames: requests a certificate for shop.example.org from the issuer acme, which has no matching zone; names in example.net; add the zone to addons.cert-manager.settings.acme.solver.zones",
    ]);
  });

  it("has no disruption budget for a single proxy, because it would block every drain", () => {
    const { objects, values } = planned("sol", "envoy-gateway", { settings: { proxies: 1, replicas: 1 } });
    assert.equal(at(objects[0]?.spec, "provider", "kubernetes", "envoyPDB"), undefined);
    assert.deepEqual(values.podDisruptionBudget, { minAvailable: 0 });
  });
});

describe("catalogue: ingress-nginx", () => {
  const services: [Cluster, unknown][] = [
    ["sol", { ipFamilyPolicy: "RequireDualStack", ipFamilies: ["IPv6", "IPv4"] }],
    ["terra", { ipFamilyPolicy: "SingleStack", ipFamilies: ["IPv4"] }],
  ];
  for (const [cluster, service] of services) {
    it(`has a load-balancer address for each address family of ${cluster}`, () => {
      assert.deepEqual(at(planned(cluster, "ingress-nginx").values, "controller", "service"), service);
    });
  }

  it("reports that it is retired, and names its replacement", () => {
    assert.match(
      planned("sol", "ingress-nginx").description,
      /retired in March 2026, see traffic.md to migrate to the Gateway API/,
    );
  });
});

describe("catalogue: cloudflared", () => {
  const settings = {
    account: "0123456789abcdef",
    tunnelId: "6ff42ae2-765d-4adf-8112-31c55c1551ef",
    ingress: [
      {
        hostname: "*.example.net",
        service: "https://public.envoy-gateway-system.svc:443",
        originRequest: { noTLSVerify: true },
      },
    ],
  };

  const gateway = { "cert-manager": true, "envoy-gateway": { settings: { gateway: {} } } };

  it("serves the configured host names through a tunnel with the cluster's name, with credentials from a Secret", () => {
    const { values, secrets } = planned("luna", "cloudflared", { settings }, gateway);
    assert.deepEqual(values.cloudflare, {
      tunnelName: "luna",
      secretName: "cloudflared",
      // Envoy closes connections with the name of its service, for which it has no certificate.
      ingress: [
        {
          ...settings.ingress[0],
          originRequest: { originServerName: "cloudflared.example.net", noTLSVerify: true },
        },
      ],
    });
    const [secret] = secrets;
    assert.equal(secret?.name, "cloudflared");
    assert.deepEqual(JSON.parse(secret?.keys["credentials.json"] ?? ""), {
      AccountTag: "0123456789abcdef",
      TunnelID: "6ff42ae2-765d-4adf-8112-31c55c1551ef",
      TunnelName: "luna",
      TunnelSecret: "{value}",
    });
  });

  it("keeps the server name of other services, and one that the user sets", () => {
    const ingress = [
      { hostname: "shop.example.net", service: "https://shop.shop.svc" },
      {
        hostname: "app.example.net",
        service: "https://public.envoy-gateway-system.svc",
        originRequest: { originServerName: "inside.example.net", noTLSVerify: true },
      },
    ];
    const chosen = { settings: { ...settings, ingress } };
    const { values } = planned("luna", "cloudflared", chosen, gateway);
    assert.deepEqual(at(values, "cloudflare", "ingress"), ingress);
  });

  it("rejects a gateway that does not exist, but accepts those of other users", () => {
    const originRequest = { noTLSVerify: true };
    const target = (name: string) => [
      { hostname: "*.example.net", service: `https://${name}.envoy-gateway-system.svc`, originRequest },
    ];
    const refusals = (name: string, addons: object) =>
      refused("luna", { ...addons, cloudflared: { settings: { ...settings, ingress: target(name) } } });
    assert.deepEqual(refusals("public", { "envoy-gateway": true }), [
      "addons.cloudflared.settings.ingress[0].service: refers to a gateway that envoy-gateway does not create; set addons.envoy-gateway.settings.gateway",
    ]);
    assert.deepEqual(refusals("pubic", gateway), [
      "addons.cloudflared.settings.ingress[0].service: refers to a gateway that envoy-gateway does not create; the gateway public",
    ]);
    assert.deepEqual(refusals("public", gateway), []);
    assert.deepEqual(refusals("envoy-shop-web-1a2b3c4d", { "envoy-gateway": true }), []);
  });

  it("rejects a gateway whose certificate it does not trust", () => {
    const acme = { email: "ops@example.net", solver: { type: "cloudflare" } };
    const ingress = [{ hostname: "*.example.net", service: "https://public.envoy-gateway-system.svc" }];
    const refusals = (issuer: string) =>
      refused("luna", {
        "cert-manager": { settings: { acme } },
        "envoy-gateway": { settings: { gateway: { issuer } } },
        cloudflared: { settings: { ...settings, ingress } },
      });
    assert.deepEqual(refusals("cluster-ca"), [
      "addons.cloudflared.settings.ingress[0].originRequest.noTLSVerify: must be set, because cloudflared does not trust the gateway's issuer cluster-ca; true; or set addons.envoy-gateway.settings.gateway.issuer to acme",
    ]);
    assert.deepEqual(refusals("acme"), []);
  });

  it("rejects a tunnel without an ID", () => {
    const [problem] = refused("sol", {
      ...gateway,
      cloudflared: { settings: { ...settings, tunnelId: "sol" } },
    });
    assert.match(problem ?? "", /^addons\.cloudflared\.settings\.tunnelId: /);
  });
});

describe("catalogue: cilium", () => {
  it("refuses versions without the resources that announce addresses", () => {
    const problems = (name: Cluster, cilium: string) => {
      const facts = factsOf(name);
      return planAddons(configOf(), { ...facts, release: { ...facts.release, cilium } }).problems;
    };
    const message = "Cilium 1.17.18 cannot announce the cluster's addresses";
    const problem = { path: "addons.cilium.settings", message, allowed: "a release with Cilium 1.18 or later" };
    for (const name of ["sol", "luna"] as const) assert.deepEqual(problems(name, "1.17.18"), [problem]);
    assert.deepEqual(problems("sol", "1.18.4"), []);
  });
});
