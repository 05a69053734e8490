import assert from "node:assert/strict";
import { expressionProblems } from "../../../src/addons/regular-expressions.ts";
import { catalogue } from "../../../src/catalogue/index.ts";
import { describe as sentence } from "../../../src/config/problems.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../support/site.ts";

describe("regular expressions", () => {
  it("have the syntax of Go, not that of JavaScript", () => {
    const isValid = (expression: string) => expressionProblems("filter", expression).length === 0;
    for (const valid of ["(?i)^sd[b-d]$", "(?P<n>a)", "[[:alpha:](]", "[](]", "\\Q(\\E", "\\p{Greek}+\\z"])
      assert.ok(isValid(valid), valid);
    for (const invalid of ["sd[b", "(a", "a)", "*-scsi", "[z-a]", "^(?!sda)", "(a)\\1", "a\\", "a++"])
      assert.ok(!isValid(invalid), invalid);
  });
});

describe("URLs and expressions in settings", () => {
  const { facts } = planCluster("sol", { shared: testShared(), clusters: { sol: testCluster() } });
  const server = "https://a.example.net";
  const url = (path: string) => ({ url: `${server}${path}` });
  const alerts = (matcher: string) => ({
    alerts: { receivers: {}, default: "a", routes: [{ receiver: "a", matchers: [matcher] }] },
  });
  const tunnel = (service: string) => ({ ingress: [{ hostname: "a.example.net", service }] });
  const acme = { email: "a@example.net", solver: { type: "cloudflare", zones: ["example.net"] } };
  const project = { clientId: "a", project: "b", environment: "c" };
  const cases: [addon: string, settings: (value: string) => object, right: string, wrong: string, says: string][] = [
    ["rook-ceph-cluster", (filter) => ({ disks: { by: "path", filter } }), ".*-scsi", "*-scsi", "write .* for"],
    ["kube-prometheus-stack", alerts, 'a =~ "(b,c)\\\\(", d = "("', 'a = b, c !~ "(d"', "unterminated group"],
    ["kube-prometheus-stack", (path) => ({ report: url(path) }), "/api/v1/push", "/", "report.url: has no path"],
    ["cert-manager", (path) => ({ acme: { ...acme, server: server + path } }), "/directory", "", "has no path"],
    ["argocd", (path) => ({ repository: { url: `git@example.net${path}` } }), ":a.git", "", "has no path"],
    ["flux", (path) => ({ repository: url(path) }), "/a", "", "has no path"],
    ["kube-prometheus-stack", (path) => ({ report: url(path) }), "/insert/0/prometheus", "/api/v1/", "lacks the path"],
    [
      "cert-manager",
      (path) => ({ acme: { ...acme, server: server + path } }),
      "/v2/DV90",
      "/pki/acme",
      "lacks the path",
    ],
    ["argocd", (path) => ({ repository: { url: `git@github.com:${path}` } }), "a/b.git", "a", "names no repository"],
    ["flux", (path) => ({ repository: { url: `https://gitlab.com${path}` } }), "/a/b", "/a/", "names no repository"],
    ["kube-prometheus-stack", (path) => ({ report: url(path) }), "/api/prom/push", "/api/prom", "lacks the path of"],
    [
      "flux",
      (path) => ({ repository: { url: `https://github.com${path}` } }),
      "/a/tree",
      "/a/b/tree/c",
      "remove /tree/c",
    ],
    ["argocd", (path) => ({ repository: url(path) }), "/a/b/tree/c.git", "/a/b/-/tree/c", "remove /-/tree/c"],
    ["external-secrets", (path) => ({ infisical: { ...project, ...url(path) } }), "", "/api/v1", "remove /v1"],
    ["proxmox-csi", url, "", "/api2", "/api2/json"],
    ["external-secrets", (path) => ({ vault: url(path) }), "/vault", "/ui/vault", "remove /ui/vault"],
    ["openbao-injector", url, "", "/v1", "remove /v1"],
    ["external-dns-pihole", url, "", "/admin/", "remove /admin/"],
    ["external-dns-powerdns", url, "/dns", "/api/v1", "remove /api/v1"],
    ["cloudflared", tunnel, server, `${server}/`, "has a path"],
    ["cloudflared", tunnel, "http_status:404", "app.apps.svc:80", "has no scheme"],
  ];
  for (const [name, settingsWith, right, wrong, says] of cases) {
    it(`${name}: ${says}`, () => {
      const addon = catalogue().find((each) => each.name === name);
      const found = (value: string) => {
        const settings = addon.settings.parse({ ...addon.example, ...settingsWith(value) });
        return [
          ...(addon.warnings?.(facts, settings) ?? []),
          ...(addon.hazards?.(facts, settings) ?? []).map(sentence),
        ].join();
      };
      assert.equal(found(right), "");
      assert.ok(found(wrong).includes(says), found(wrong));
    });
  }
});
