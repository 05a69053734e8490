import assert from "node:assert/strict";
import { readStackFiles } from "../../../../../../src/config/load.ts";
import { describeFix } from "../../../../../../src/model/decisions.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { checkCluster } from "../../../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { withAnswer } from "../../../../../support/answers.ts";
import { fleet } from "../../../../../support/fleet.ts";
import { platformConfig } from "../../../../../support/platform.ts";
import { testCluster, testShared } from "../../../../../support/site.ts";
import { table } from "../../../../../support/tables.ts";

const shared = { ...testShared(), releases: readStackFiles(fleet).shared.releases, siteId: "ab12" };
const fresh = { deployed: deployedIn(StoredResources.none) };
const running = (addons: object) => ({
  deployed: {
    ...deployedIn(StoredResources.none),
    outputs: () => ({ addons: Object.keys(addons).map((name) => ({ name })) }),
  },
});

function decisionsOf(stack: string, values: Record<string, object>, existing: object = fresh) {
  const entries = Object.entries(values).map(([name, value], index) => [
    name,
    testCluster({ id: 101 + index, controlPlanes: { count: 1 }, workers: {}, ...value }, name),
  ]);
  const { plan, problems } = checkCluster(stack, { shared, clusters: Object.fromEntries(entries) }, existing);
  return (
    (plan ?? assert.fail(JSON.stringify(problems))).decisions?.filter(({ accept }) =>
      /shared-with/.test(Object.keys(accept.set).join()),
    ) ?? []
  );
}

const dns = (provider: string, settings: object, values = {}) => ({
  addons: { [`external-dns-${provider}`]: { settings: { sources: ["service"], ...settings }, values } },
});
const cloudflare = (more = {}, values = {}) =>
  dns("cloudflare", { domains: ["example.net"], ownerId: "home", ...more }, values);
const pihole = (more = {}, values = {}) =>
  dns("pihole", { url: "http://192.168.1.53", policy: "sync", domains: ["example.net"], ...more }, values);
const powerdns = (more = {}) =>
  dns("powerdns", { url: "https://dns.example.net:8081", domains: ["example.net"], ownerId: "home", ...more });
const tunnel = (tunnelId = "6ff42ae2-765d-4adf-8112-31c55c1551ef") => ({
  addons: {
    cloudflared: {
      settings: { account: "a", tunnelId, ingress: [{ hostname: "a.example.net", service: "http://a.a.svc" }] },
    },
  },
});
const git = (engine: string, more = {}) => ({
  addons: {
    [engine]: { settings: { repository: { url: "https://git.example.net/a.git", takesOver: true, ...more } } },
  },
});
const keeps = { policy: "upsert-only" };

describe("what two clusters own outside themselves", () => {
  table(
    "needs a decision in the new one, and both answers work:",
    ([x, y]) => {
      const [decision, ...more] = decisionsOf("y", { x, y });
      assert.deepEqual(more, []);
      assert.deepEqual(decisionsOf("y", { x, y: withAnswer(y, decision.accept) }), []);
      if (typeof decision.fix !== "string")
        for (const stack of ["x", "y"]) assert.deepEqual(decisionsOf(stack, { x, y: withAnswer(y, decision.fix) }), []);
      return `${decision.risk}; ${describeFix(decision.fix)}`;
    },
    [
      [
        "a copied owner",
        [cloudflare(), cloudflare()],
        "external-dns-cloudflare in y deletes the DNS records of x in example.net, because both have the ownerId home; set `ownerId: y.ab12` under `addons.external-dns-cloudflare.settings`",
      ],
      ["a domain inside the other's", [cloudflare(), cloudflare({ domains: ["Dev.example.net."] })], /ownerId: y.ab12/],
      ["no domain at all", [cloudflare(), cloudflare({ domains: undefined })], /of x in all domains/],
      ["an owner that only the other deletes", [cloudflare(), cloudflare(keeps)], /in x deletes .* of y .*ownerId: y/],
      [
        "an owner from the chart values",
        [cloudflare(), cloudflare({ ownerId: "y" }, { txtOwnerId: "home" })],
        /txtOwnerId: y.ab12` under `\S+values`/,
      ],
      [
        "one PowerDNS",
        [powerdns(), powerdns({ url: "https://DNS.example.net:8081/" })],
        /ownerId: \S+ under `\S+powerdns.settings`/,
      ],
      ["a Pi-hole that it would sync", [pihole(keeps), pihole()], /records have no owner; set `.*policy: upsert-only`/],
      ["a Pi-hole that the other syncs", [pihole(), pihole(keeps)], /policy: upsert-only` .* in Pulumi.x.yaml$/],
      ["a tunnel", [tunnel(), tunnel()], /^cloudflared in y takes requests that are meant for x.*tunnel create y`/],
      [
        "the folder of Argo CD",
        [git("argocd"), git("argocd", { url: "git@git.example.net:a", path: "./clusters/x/apps/", revision: "main" })],
        /from clusters\/x\/apps\/platform in Git, which is also applied to x; set `path: clusters\/y\/apps` under `addons.argocd.settings.repository`$/,
      ],
      [
        "the folder of Flux",
        [git("flux"), git("flux", { path: "clusters/x/flux/platform" })],
        /^flux in x gets its add-ons .* to y; set `path: clusters\/y\/flux\/platform` under `addons.flux.settings.repository`$/,
      ],
      ["a folder above it", [git("argocd"), git("flux", { appsPath: "clusters/x" })], /appsPath: clusters\/y\/flux/],
    ],
  );

  const inCluster = { url: "http://powerdns-api.powerdns.svc:8081" };
  const sharedApps = { path: "apps", takesOver: false };
  table(
    "passes with",
    ([x, y]) => ["x", "y"].flatMap((stack) => decisionsOf(stack, { x, y })),
    Object.entries({
      "different owners": [cloudflare(), cloudflare({ ownerId: "prod" })],
      "the default owners": [cloudflare({ ownerId: undefined }), cloudflare({ ownerId: undefined })],
      "different domains": [cloudflare(), cloudflare({ domains: ["myexample.net", "example.network"] })],
      "different providers": [cloudflare(), powerdns()],
      "different TXT prefixes": [cloudflare(), cloudflare({}, { txtPrefix: "y." })],
      "a PowerDNS in each cluster": [powerdns(inCluster), powerdns(inCluster)],
      "two Pi-holes": [pihole(), pihole({ url: "http://192.168.1.54" })],
      "a Pi-hole that neither syncs": [pihole(keeps), pihole(keeps)],
      "an excluded domain": [
        pihole({}, { excludeDomains: ["dev.example.net"] }),
        pihole({ domains: ["dev.example.net"] }),
      ],
      "two tunnels": [tunnel(), tunnel("7ff42ae2-765d-4adf-8112-31c55c1551ef")],
      "the usual folders": [git("argocd"), git("argocd")],
      "shared applications": [git("flux", { appsPath: "apps" }), git("flux", { appsPath: "apps" })],
      "a shared folder without rendered add-ons": [git("argocd", sharedApps), git("argocd", sharedApps)],
      "two branches": [git("argocd", { path: "apps" }), git("argocd", { path: "apps", revision: "staging" })],
    }).map(([title, pair]) => [title, pair, []]),
  );

  it("keeps the owner of clusters that already have records", () => {
    for (const each of [cloudflare(), pihole()]) {
      const [site, existing] = [{ x: each, y: each }, running(each.addons)];
      const fixed = (stack: string) => withAnswer(each, decisionsOf(stack, site, existing)[0].fix);
      const [x, y] = [fixed("x"), fixed("y")];
      const [name] = Object.keys(each.addons);
      assert.deepEqual(x.addons[name].settings, { ...each.addons[name].settings, ...keeps });
      assert.match(describeFix(decisionsOf("x", { x, y: each }, existing)[0].fix), /upsert-only.* in Pulumi.y.yaml$/);
      for (const stack of ["x", "y"]) assert.deepEqual(decisionsOf(stack, { x, y }, existing), []);
    }
  });

  it("does not stop a deployed cluster for a copy that has no VMs yet", () => {
    const site = { x: cloudflare(), y: cloudflare() };
    const vm = (name: string, vmId: number) => ({ vmId, name, kind: "VM", host: "pve01", tags: [] });
    const count = (...guests: object[]) => decisionsOf("x", site, { ...running(site.x.addons), guests }).length;
    assert.deepEqual([count(vm("xcp01", 101_011)), count(vm("xcp01", 101_011), vm("ycp01", 102_011))], [0, 1]);
  });

  it("is compared between downstream clusters, and with other stacks", () => {
    const clusters = { media: { id: 1 }, dev: { id: 2 } };
    const sol = platformConfig({ ...cloudflare(), clusters });
    const [first, second] = decisionsOf("sol", { sol });
    assert.match(`${first.risk}\n${second.risk}`, /in media deletes the DNS records of dev .*\n.* in dev /);
    assert.deepEqual(first.fix, {
      set: { "downstream.clusters.media.addons.external-dns-cloudflare.settings.ownerId": "media.ab12" },
    });
    const fixed = withAnswer(sol, first.fix);
    assert.deepEqual(decisionsOf("sol", { sol: fixed }), []);
    assert.match(decisionsOf("y", { sol: fixed, y: cloudflare() })[0].risk, /in y deletes the DNS records of dev in/);
  });

  it("includes the records that a management cluster writes for its clusters", () => {
    const base = platformConfig({ dns: true, domain: "example.net", clusters: { media: { id: 1 } } });
    const sol = { ...base, addons: { ...base.addons, ...powerdns({ ownerId: "sol" }).addons } };
    assert.deepEqual(decisionsOf("y", { sol, y: powerdns() }), []);
    assert.match(decisionsOf("y", { sol, y: powerdns({ ownerId: "media" }) })[0].risk, /records of media in/);
  });
});
