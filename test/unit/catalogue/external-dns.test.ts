import assert from "node:assert/strict";
import { secretPlaceholder } from "../../../src/addons/addon.ts";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { configOf, factsOf } from "../addons/facts.ts";
import { at, planned, refused, storage } from "./planned.ts";

const pihole = { settings: { url: "http://pihole.example.net" } };
const powerdns = { settings: { url: "https://dns.example.net:8081", domains: ["inside.example.net"] } };

describe("catalogue: external-dns", () => {
  const table: [string, unknown, string, unknown, unknown, [string, string]][] = [
    [
      "external-dns-cloudflare",
      true,
      "cloudflare",
      { "cloudflare-proxied": false },
      { registry: "txt", policy: "sync", txtOwnerId: "sol", domainFilters: ["sol.example.net"] },
      ["CF_API_TOKEN", "cloudflareToken"],
    ],
    [
      "external-dns-pihole",
      pihole,
      "pihole",
      { "pihole-server": "http://pihole.example.net", "pihole-api-version": "6", "pihole-tls-skip-verify": false },
      { registry: "noop", policy: "upsert-only", txtOwnerId: undefined, domainFilters: ["sol.example.net"] },
      ["EXTERNAL_DNS_PIHOLE_PASSWORD", "piholePassword"],
    ],
    [
      "external-dns-powerdns",
      powerdns,
      "pdns",
      {
        "pdns-server": "https://dns.example.net:8081",
        "pdns-server-id": "localhost",
        "pdns-skip-tls-verify": false,
        "txt-wildcard-replacement": "_wildcard",
      },
      { registry: "txt", policy: "sync", txtOwnerId: "sol", domainFilters: ["inside.example.net"] },
      ["EXTERNAL_DNS_PDNS_API_KEY", "powerdnsApiKey"],
    ],
  ];
  for (const [name, { settings }] of Object.entries({
    "external-dns-cloudflare": {},
    "external-dns-powerdns": powerdns,
  })) {
    it(`${name}: needs an owner outside the cluster's domain, with any defaults`, () => {
      const entry = (more: object) => ({ settings: { ...settings, domains: ["example.net"], ...more } });
      const hazards = (more: object) => planned("sol", name, entry(more)).hazards?.map(({ value }) => value);
      assert.deepEqual(hazards({}), ["example.net"]);
      for (const more of [{ ownerId: "sol" }, { domains: ["apps.sol.example.net"] }, { domains: undefined }])
        assert.equal(hazards(more), undefined);
      assert.equal(planned("sol", name, entry({ ownerId: "sol.berlin" })).values.txtOwnerId, "sol.berlin");
    });
  }

  for (const [name, configured, provider, flags, values, [variable, configKey]] of table) {
    it(`${name}: configures the provider, and reads its secret by name`, () => {
      const addon = planned("sol", name, configured);
      assert.equal(at(addon.values, "provider", "name"), provider);
      assert.deepEqual(addon.values.extraArgs, flags);
      for (const [key, value] of Object.entries(values as object)) assert.deepEqual(addon.values[key], value, key);
      const [secret] = addon.secrets;
      assert.equal(secret?.configKey, configKey);
      assert.deepEqual(Object.values(secret?.keys ?? {}), [secretPlaceholder]);
      assert.deepEqual(addon.values.env, [
        { name: variable, valueFrom: { secretKeyRef: { name, key: Object.keys(secret?.keys ?? {})[0] } } },
      ]);
    });
  }

  it("can be delivered several times by Argo CD, whose applications would compete for the definition", () => {
    const argocd = { settings: { repository: { url: "https://git.example.net/clusters.git" } } };
    const { values } = planned("sol", "argocd", argocd, { "external-dns-cloudflare": true });
    const key = "resource.customizations.ignoreDifferences.apiextensions.k8s.io_CustomResourceDefinition";
    assert.equal(
      at(values, "configs", "cm", key),
      "jsonPointers: [/metadata/annotations/argocd.argoproj.io~1tracking-id]\n",
    );
  });

  it("runs for three providers at the same time, with different names", () => {
    const addons = {
      "external-dns-cloudflare": true,
      "external-dns-pihole": pihole,
      "external-dns-powerdns": powerdns,
    };
    const plan = planAddons(configOf({ addons }), factsOf("luna"));
    assert.deepEqual(plan.problems, []);
    const own = plan.addons.filter(({ name }) => name.startsWith("external-dns"));
    assert.deepEqual(
      own.flatMap(({ workloads }) => workloads.map(({ name }) => name)),
      ["external-dns-cloudflare", "external-dns-pihole", "external-dns-powerdns"],
    );
    assert.deepEqual(
      own.map(({ secrets }) => secrets[0]?.name),
      ["external-dns-cloudflare", "external-dns-pihole", "external-dns-powerdns"],
    );
  });

  it("only deletes records in Pi-hole if the domains are set", () => {
    const url = "http://pihole.example.net";
    assert.deepEqual(refused("sol", { "external-dns-pihole": { settings: { url, policy: "sync" } } }), [
      "addons.external-dns-pihole.settings.policy: also deletes records that were created by hand, currently in the whole domain of the cluster; upsert-only; or set domains to those that only external-dns manages",
    ]);
    const domains = ["apps.example.net"];
    assert.deepEqual(refused("sol", { "external-dns-pihole": { settings: { url, policy: "sync", domains } } }), []);
  });

  it("warns if its domains exclude their zone in the cluster's PowerDNS", () => {
    function warnings(zones: string[], more: object = {}) {
      const settings = { url: "http://powerdns-api.powerdns.svc:8081", ...more };
      const others = { ...storage, "cloudnative-pg": true, powerdns: { settings: { zones } } };
      return planned("sol", "external-dns-powerdns", { settings }, others).warnings;
    }
    assert.deepEqual(warnings(["example.net"]), [
      "external-dns creates no records for sol.example.net, because it ignores the zone example.net of PowerDNS; add example.net to addons.external-dns-powerdns.settings.domains",
    ]);
    assert.equal(warnings(["example.net"], { domains: ["sol.example.net", "example.net"] }), undefined);
    assert.equal(warnings(["example.net", "sol.example.net"]), undefined);
    assert.equal(warnings(["ample.net"]), undefined);
    assert.equal(warnings(["example.net"], { url: "https://dns.example.net:8081" }), undefined);
  });

  it("only watches routes if they are a source", () => {
    const addons = {
      "gateway-api": false,
      cilium: { settings: { gatewayApi: false } },
      "external-dns-cloudflare": true,
    };
    assert.deepEqual(refused("sol", addons), [
      "addons.external-dns-cloudflare: needs crd:gateway.networking.k8s.io, which no enabled add-on provides; enable gateway-api, or remove the gateway sources from addons.external-dns-cloudflare.settings.sources",
    ]);
  });

  it("rejects a prefix of annotations that would match none", () => {
    const settings = { annotationPrefix: "internal.example.net" };
    assert.deepEqual(refused("sol", { "external-dns-cloudflare": { settings } }), [
      'addons.external-dns-cloudflare.settings.annotationPrefix: is not valid; a prefix such as "internal.example.net/"',
    ]);
  });
});
