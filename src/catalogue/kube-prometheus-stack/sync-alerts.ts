/**
 * Alerts for certificates, Secrets, GitOps objects and DNS records that still work, but are no longer renewed or
 * synced. Every cluster gets all the alerts, so that downstream clusters with different add-ons can share one Sveltos
 * profile. That's harmless, because kube-state-metrics skips a kind without a CRD.
 * Source: github.com/kubernetes/kube-state-metrics, v2.20.0: pkg/customresourcestate/config.go (`FromConfig`);
 * github.com/cert-manager/cert-manager, v1.21.4: pkg/apis/certmanager/v1/types_certificate.go;
 * github.com/argoproj/argo-cd, v3.4.4: controller/appcontroller.go, state.go (an error makes the sync status unknown);
 * github.com/projectsveltos/addon-controller, v1.14.0: api/v1beta1/clustersummary_types.go;
 * github.com/kubernetes-sigs/external-dns, v0.21.0: controller/metrics.go, charts/external-dns/templates.
 */

import type { AddonPlan, Values } from "../../addons/addon.ts";
import { mergeValues } from "../../addons/merge.ts";
import { withContent } from "../../addons/plan/addon-content.ts";
import { syncedKinds } from "../../model/synced-kinds.ts";
import { listAt } from "../../talos/config/patches/stack-patches.ts";
import { rule, type Source, state, time, withGroup, withMetrics } from "./data-alerts.ts";

const condition = (type: string): Values => state(`status.conditions.[type=${type}].status`, "True");

/** Metrics of the kinds for which the condition `Ready` is missing or not enough. */
const metricsByKind: Record<string, Source["metrics"]> = {
  Certificate: { certificate_ready: condition("Ready"), certificate_renewal_time: time("status.renewalTime") },
  Bundle: { bundle_synced: condition("Synced") },
  Application: {
    application_sync: state("status.sync.status", "OutOfSync", "Unknown"),
    application_operation: state("status.operationState.phase", "Error", "Failed", "Running"),
  },
  ApplicationSet: { applicationset_error: condition("ErrorOccurred") },
  ClusterSummary: {
    clustersummary_status: {
      type: "StateSet",
      stateSet: {
        labelName: "state",
        path: ["status", "featureSummaries"],
        valueFrom: ["status"],
        labelsFromPath: { feature: ["featureID"] },
        list: ["Failed", "FailedNonRetriable", "Provisioning"],
      },
    },
  },
};

const readyMetric = (kind: string): string => `${kind.toLowerCase()}_ready`;

const sources = syncedKinds.map(
  ({ group, version, kind }): Source => ({
    groupVersionKind: { group, version, kind },
    // Do not log missing status fields: a new object has no status, and neither has a HelmRepository of the type oci.
    errorLogV: 5,
    metrics: metricsByKind[kind] ?? { [readyMetric(kind)]: condition("Ready") },
    rules: [],
  }),
);

/**
 * Aggregates an expression by object. It drops the other labels, so that an alert's `for` does not restart while a
 * controller alternates between failing and retrying.
 */
const byObject = (expr: string): string => `max by (cluster, customresource_kind, namespace, name) (${expr})`;

function unready(addon: string): string {
  const kinds = syncedKinds.filter((each) => each.addon === addon);
  return byObject(kinds.map(({ kind }) => `orrery_${readyMetric(kind)} == 0`).join(" or "));
}

/** The alert rules. Their summaries name no object, because that needs a Go template, which Sveltos would evaluate. */
export const syncRules: readonly Values[] = [
  rule(
    "CertificateNotReady",
    unready("cert-manager"),
    "1h",
    "warning",
    "A certificate or an issuer of cert-manager is not ready.",
  ),
  rule(
    "CertificateRenewalOverdue",
    byObject("time() > (orrery_certificate_renewal_time > 0)"),
    "1h",
    "warning",
    "cert-manager has not renewed a certificate that is due.",
  ),
  rule(
    "TrustBundleNotSynced",
    byObject("orrery_bundle_synced == 0"),
    "1h",
    "warning",
    "trust-manager cannot update a bundle of CA certificates.",
  ),
  rule(
    "ExternalSecretNotSynced",
    unready("external-secrets"),
    "1h",
    "warning",
    "External Secrets cannot sync a Secret or use a store. Existing Secrets keep their old values.",
  ),
  rule(
    "FluxNotSynced",
    unready("flux"),
    "1h",
    "warning",
    "Flux cannot fetch a source, or apply a Kustomization or a HelmRelease.",
  ),
  rule(
    "ArgoCdNotSynced",
    byObject(
      [
        'orrery_application_sync{state="Unknown"} == 1',
        '(orrery_application_sync{state="OutOfSync"} == 1 and on (cluster, namespace, name) orrery_application_operation == 1)',
        "orrery_applicationset_error == 1",
      ].join(" or "),
    ),
    "1h",
    "warning",
    "Argo CD cannot read a source, sync an Application or generate those of an ApplicationSet.",
  ),
  rule(
    "SveltosNotSynced",
    byObject("orrery_clustersummary_status == 1"),
    "1h",
    "warning",
    "Sveltos cannot deploy a profile.",
  ),
  rule(
    "DnsRecordsNotSynced",
    "max by (cluster, namespace, pod) (external_dns_controller_consecutive_soft_errors > 0)",
    "1h",
    "warning",
    "external-dns cannot update its DNS records.",
  ),
];

/**
 * Scrapes external-dns, which reports its errors in no object's status. The ServiceMonitor of its chart is not used,
 * because external-dns can be installed before the ServiceMonitor CRD.
 */
const dnsMonitor: Values = {
  name: "orrery-external-dns",
  namespaceSelector: { any: true },
  selector: { matchLabels: { "app.kubernetes.io/name": "external-dns" } },
  podMetricsEndpoints: [{ port: "http" }],
};

export function withSyncAlerts(addons: readonly AddonPlan[]): AddonPlan[] {
  return withContent(addons, "kube-prometheus-stack", ({ values }) => {
    const additionalPodMonitors = [...listAt(values, "prometheus.additionalPodMonitors"), dnsMonitor];
    const monitored = mergeValues(values, { prometheus: { additionalPodMonitors } });
    return { values: withMetrics(withGroup(monitored, "renewals-and-syncs", syncRules), sources) };
  });
}
