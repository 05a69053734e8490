/**
 * Evaluates the alerts for renewals and syncs. The test stands in for kube-state-metrics and external-dns.
 * @needs promtool
 */
import assert from "node:assert/strict";
import { stringify } from "yaml";
import { syncRules } from "../../../src/catalogue/kube-prometheus-stack/sync-alerts.ts";
import { Servers } from "./servers.ts";

/** Each series has a sample every five minutes, and the alerts are read after three hours. */
const always = (value: number): string => `${value}+0x36`;
const alternating = (first: number): string => `${first} ${1 - first} `.repeat(19).trim();
const sync = (state: string): string => `orrery_application_sync{state="${state}"}`;
const operation = (state: string): string => `orrery_application_operation{state="${state}"}`;
const feature = (state: string): string => `orrery_clustersummary_status{state="${state}"}`;

const cases: [string, Record<string, string>, string?][] = [
  ["a certificate that is not ready", { "orrery_certificate_ready{}": always(0) }, "CertificateNotReady"],
  ["an issuer that is not ready", { "orrery_clusterissuer_ready{}": always(0) }, "CertificateNotReady"],
  ["a certificate that is being issued", { "orrery_certificate_ready{}": "_x30 0+0x6" }],
  ["an overdue renewal", { "orrery_certificate_renewal_time{}": always(3600) }, "CertificateRenewalOverdue"],
  ["a renewal that has just begun", { "orrery_certificate_renewal_time{}": always(9000) }],
  ["a certificate without a renewal time", { "orrery_certificate_renewal_time{}": always(0) }],
  ["a bundle without its source", { "orrery_bundle_synced{}": always(0) }, "TrustBundleNotSynced"],
  ["a failing ExternalSecret", { "orrery_externalsecret_ready{}": always(0) }, "ExternalSecretNotSynced"],
  ["an unreachable GitRepository", { "orrery_gitrepository_ready{}": always(0) }, "FluxNotSynced"],
  ["a ready GitRepository", { "orrery_gitrepository_ready{}": always(1) }],
  ["an Application without its source", { [sync("Unknown")]: always(1) }, "ArgoCdNotSynced"],
  ["an Application that waits for a manual sync", { [sync("OutOfSync")]: always(1), [operation("Failed")]: always(0) }],
  [
    "a sync that keeps failing",
    { [sync("OutOfSync")]: always(1), [operation("Failed")]: alternating(0), [operation("Running")]: alternating(1) },
    "ArgoCdNotSynced",
  ],
  [
    "a profile that keeps failing",
    { [feature("Failed")]: alternating(0), [feature("Provisioning")]: alternating(1) },
    "SveltosNotSynced",
  ],
  ["a failing external-dns", { "external_dns_controller_consecutive_soft_errors{}": "1+1x36" }, "DnsRecordsNotSynced"],
  ["single errors of external-dns", { "external_dns_controller_consecutive_soft_errors{}": alternating(1) }],
];

describe("alerts for renewals and syncs, with promtool", () => {
  const servers = new Servers();
  after(() => servers.stop());

  for (const [title, series, alert] of cases) {
    it(`${alert ? "fire" : "are silent"} for ${title}`, () => {
      const input = Object.entries(series).map(([name, values]) => ({
        series: name.replace("{", '{cluster="luna", namespace="shop", name="web", '),
        values,
      }));
      const query = {
        expr: 'count by (alertname, cluster) (ALERTS{alertstate="firing"})',
        eval_time: "3h",
        exp_samples: alert ? [{ labels: `{alertname="${alert}", cluster="luna"}`, value: 1 }] : [],
      };
      const rules = servers.file("rules.yaml", stringify({ groups: [{ name: "syncs", rules: syncRules }] }));
      const tests = [{ interval: "5m", input_series: input, promql_expr_test: [query] }];
      const file = servers.file("test.yaml", stringify({ rule_files: [rules], evaluation_interval: "5m", tests }));
      try {
        servers.run(["promtool", "test", "rules", file]);
      } catch (error) {
        const { stdout, stderr } = error as { stdout?: string; stderr?: string };
        assert.fail(`${error}\n${stdout}\n${stderr}`);
      }
    });
  }
});
