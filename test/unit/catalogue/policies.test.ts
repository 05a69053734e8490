import assert from "node:assert/strict";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { configOf, factsOf } from "../addons/facts.ts";
import { at, planned, refused, storage } from "./planned.ts";

describe("catalogue: network-policies", () => {
  const name = "network-policies";
  const others = { "cert-manager": true, "external-secrets": true };

  it("excludes the platform's namespaces and configured ones", () => {
    const { objects } = planned("sol", name, { settings: { exempt: ["games"] } }, others);
    assert.deepEqual(
      objects.map(({ metadata }) => metadata.name),
      ["default-deny"],
    );
    const platform = ["cert-manager", "external-secrets"];
    const kubernetes = ["kube-node-lease", "kube-public", "kube-system"];
    assert.deepEqual(at(objects[0], "spec", "endpointSelector", "matchExpressions", 0, "values"), [
      "cert-manager",
      "external-secrets",
      "games",
      ...kubernetes,
    ]);
    assert.deepEqual(
      at(objects[0], "spec", "ingress", 1, "fromEndpoints", 0, "matchExpressions", 0, "values"),
      [...platform, ...kubernetes],
      "excluded namespaces may not be allowed as sources by that",
    );
  });

  it("only applies to pods, not to Cilium's gateways and health checks, which have no namespace", () => {
    const selector = at(planned("sol", name).objects[0]?.spec, "endpointSelector", "matchExpressions");
    assert.deepEqual((selector as unknown[])[1], { key: "k8s:io.kubernetes.pod.namespace", operator: "Exists" });
  });

  it("excludes namespaces that manage downstream clusters", () => {
    const downstream = { clusters: { media: { id: 1 }, dev: { id: 2 } } };
    const { addons } = planAddons(configOf({ downstream, addons: { [name]: true } }), factsOf("sol"));
    const [policy] = addons.find((addon) => addon.name === name)?.objects ?? [];
    const exempt = at(policy?.spec, "endpointSelector", "matchExpressions", 0, "values") as string[];
    assert.deepEqual(
      exempt.filter((namespace) => !namespace.startsWith("kube-")),
      ["dev", "media"],
    );
  });

  it("allows requests of the control plane that has the IPv6 address of the API", () => {
    const ruleWith = (settings: object) => at(planned("sol", name, { settings }).objects[0]?.spec, "ingress", 2);
    const rule = { fromCIDR: ["fd00:101::10/128"] };
    assert.deepEqual([{}, { allowControlPlanes: true }, { allowAllNodes: true }].map(ruleWith), [
      undefined,
      rule,
      rule,
    ]);
  });

  it("allows DNS, the API server, and probes and requests from the platform", () => {
    const spec = planned("terra", name).objects[0]?.spec;
    assert.deepEqual(at(spec, "enableDefaultDeny"), { ingress: true, egress: true });
    assert.deepEqual(at(spec, "ingress", 0), { fromEntities: ["host", "health", "ingress"] });
    assert.deepEqual(at(spec, "egress", 0, "toPorts", 0, "ports"), [
      { port: "53", protocol: "UDP" },
      { port: "53", protocol: "TCP" },
    ]);
    assert.deepEqual(at(spec, "egress", 1), { toEntities: ["kube-apiserver"] });
  });

  it("only allows other nodes, which forward outside requests, if a setting names them", () => {
    const cases: [object, string[]][] = [
      [{ allowAllNodes: false, allowControlPlanes: false }, []],
      [{ allowControlPlanes: true }, ["kube-apiserver"]],
      [{ allowAllNodes: true, allowControlPlanes: false }, ["remote-node"]],
    ];
    for (const [settings, others] of cases) {
      const spec = planned("terra", name, { settings }).objects[0]?.spec;
      assert.deepEqual(at(spec, "ingress", 0), { fromEntities: ["host", ...others, "health", "ingress"] });
    }
  });

  const directions: ["ingress" | "egress", "ingress" | "egress"][] = [
    ["ingress", "egress"],
    ["egress", "ingress"],
  ];
  for (const [denied, free] of directions) {
    it(`denies ${denied} alone`, () => {
      const spec = planned("sol", name, { settings: { deny: [denied] } }).objects[0]?.spec;
      assert.deepEqual(at(spec, "enableDefaultDeny"), { ingress: denied === "ingress", egress: denied === "egress" });
      assert.equal(at(spec, free), undefined);
    });
  }

  it("allows probes for pods in the mesh", () => {
    const mesh = { "istio-base": true, istiod: true, "istio-cni": true };
    const { objects } = planned("sol", name, true, mesh);
    assert.deepEqual(at(objects[1], "spec", "ingress"), [
      { fromCIDR: ["169.254.7.127/32", "fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128"] },
    ]);
    assert.deepEqual(at(objects[1], "spec", "enableDefaultDeny"), { ingress: false, egress: false });
  });

  it("has no chart", () => {
    assert.equal(planned("sol", name).chart, undefined);
  });
});

describe("catalogue: powerdns", () => {
  const others = { ...storage, "cloudnative-pg": true };

  it("requests a fixed address, which must be one that Cilium assigns", () => {
    const fixed = (address: string, more = {}) => ({ settings: { address, ...more } });
    const [, service] = planned("sol", "powerdns", fixed("10.101.27.53"), others).objects;
    assert.equal(service?.metadata.annotations?.["lbipam.cilium.io/ips"], "10.101.27.53");
    for (const address of ["10.101.28.53", "10.101.27.0", "10.101.27.255"]) {
      assert.match(
        refused("sol", { ...others, powerdns: fixed(address) }).join(),
        /^addons\.powerdns\.settings\.address: .*not a load-balancer address.*a host address in 10\.101\.27\.0\/24/,
      );
    }
    const internal = fixed("10.101.27.53", { loadBalancer: false });
    assert.match(refused("sol", { ...others, powerdns: internal }).join(), /needs a load balancer/);
  });

  it("creates its database and configuration before the server", () => {
    const { objectsBefore, objects, chart } = planned("sol", "powerdns", true, others);
    assert.equal(chart, undefined);
    assert.deepEqual(
      objectsBefore.map(({ kind, metadata }) => `${kind} ${metadata.name}`),
      ["Cluster powerdns-database", "ConfigMap powerdns"],
    );
    assert.deepEqual(
      objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`),
      ["Deployment powerdns", "Service powerdns", "Service powerdns-api", "PodDisruptionBudget powerdns"],
    );
  });

  for (const [cluster, addresses, first] of [
    ["sol", "::, 0.0.0.0", "::"],
    ["terra", "0.0.0.0", "0.0.0.0"],
  ] as const) {
    it(`listens on ${addresses} in ${cluster}`, () => {
      const [, map] = planned(cluster, "powerdns", true, others).objectsBefore;
      assert.match(String(at(map, "data", "pdns.conf")), new RegExp(`^local-address=${addresses}$`, "m"));
      assert.equal(at(map, "data", "webserver-address"), first);
    });
  }

  it("creates the configured zones, and has no container for that without any", () => {
    const containers = (configured: unknown) =>
      at(planned("sol", "powerdns", configured, others).objects[0], "spec", "template", "spec", "initContainers");
    const zones = { zones: ["sol.example.net", "10.in-addr.arpa"], nameserver: "ns.example.net" };
    assert.equal(
      at(containers({ settings: zones }), 2, "command", 2),
      "pdnsutil list-zone sol.example.net >/dev/null || pdnsutil create-zone sol.example.net ns.example.net\npdnsutil list-zone 10.in-addr.arpa >/dev/null || pdnsutil create-zone 10.in-addr.arpa ns.example.net",
    );
    assert.equal((containers(true) as unknown[]).length, 2);
  });

  it("gives the name servers of its zones an address, which resolvers look up", () => {
    const names = (settings: object) => {
      const service = planned("sol", "powerdns", { settings }, others).objects.find(({ kind }) => kind === "Service");
      return service?.metadata.annotations?.["external-dns.alpha.kubernetes.io/hostname"];
    };
    const zones = ["sol.example.net", "luna.example.net"];
    assert.equal(names({ zones }), "ns1.sol.example.net,ns1.luna.example.net");
    assert.equal(names({ zones, nameserver: "ns.example.net" }), "ns.example.net");
    assert.equal(names({ zones, loadBalancer: false }), undefined);
    assert.equal(names({}), undefined);
  });

  it("shares its API key with external-dns", () => {
    const dns = { "external-dns-powerdns": { settings: { url: "http://powerdns-api.powerdns:8081" } } };
    const own = planned("sol", "powerdns", true, others).secrets.map(({ configKey }) => configKey);
    const asked = planned("sol", "external-dns-powerdns", dns["external-dns-powerdns"], {
      ...others,
      powerdns: true,
    }).secrets;
    assert.deepEqual(
      asked.map(({ configKey }) => configKey),
      own,
    );
  });

  it("rejects an invalid domain", () => {
    assert.match(
      refused("sol", { ...others, powerdns: { settings: { zones: ["a zone; rm"] } } })[0] ?? "",
      /^addons\.powerdns\.settings\.zones\[0\]: .*a domain without a trailing dot/,
    );
  });
});
