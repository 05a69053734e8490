import { z } from "zod";
import { defineAddon } from "../addons/addon.ts";
import { authorityNeed } from "../addons/common-needs.ts";
import { budgetValues, replicaSettings, replicasOf, spreadOverNodes } from "../addons/placement.ts";
import { objectName } from "../config/values.ts";

const settings = replicaSettings.extend({
  /**
   * Bundle of certificate authorities, available as a ConfigMap in every namespace. @default `cluster-trust` with the
   * public authorities and the cluster's own
   */
  bundle: z
    .strictObject({
      /** Name of the bundle and of the ConfigMaps. @default cluster-trust */
      name: objectName.default("cluster-trust"),
      /** Includes the certificate authorities of public web sites. @default true */
      publicAuthorities: z.boolean().default(true),
      /**
       * Secrets in the namespace cert-manager with a CA certificate in `tls.crt`. @default the Secret of the issuer
       * `cluster-ca`
       */
      secrets: z.array(z.string().min(1)).default(["cluster-ca"]),
    })
    .prefault({}),
});

export default defineAddon({
  description: "provides trusted certificate authorities to every namespace",
  tested: "pods",
  sources: [
    "https://github.com/cert-manager/trust-manager, v0.24.0: deploy/charts/trust-manager (values.yaml, Chart.yaml: Kubernetes 1.25 and newer, CRD of Bundle)",
  ],
  chart: { repository: "https://charts.jetstack.io", name: "trust-manager", version: "v0.26.0" },
  // Reads its sources from cert-manager's namespace.
  namespace: { name: "cert-manager", podSecurity: "restricted" },
  movable: true,
  settings,
  values: (facts, { replicas }) => ({
    // Keeps the CRDs when the chart is uninstalled: deleting them would delete all bundles.
    crds: { enabled: true, keep: true },
    replicaCount: replicasOf(facts, replicas),
    priorityClassName: "system-cluster-critical",
    resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } },
    podDisruptionBudget: budgetValues(facts, replicasOf(facts, replicas)),
    topologySpreadConstraints: spreadOverNodes({ "app.kubernetes.io/name": "trust-manager" }),
    // Omits expired authorities and leaf certificates.
    filterExpiredCertificates: { enabled: true },
    filterNonCACerts: { enabled: true },
    app: { trust: { namespace: "cert-manager" } },
  }),
  objects: (_, { bundle: { name, publicAuthorities, secrets } }) => [
    {
      apiVersion: "trust.cert-manager.io/v1alpha1",
      kind: "Bundle",
      metadata: { name },
      spec: {
        sources: [
          ...(publicAuthorities ? [{ useDefaultCAs: true }] : []),
          ...secrets.map((secret) => ({ secret: { name: secret, key: "tls.crt" } })),
        ],
        target: { configMap: { key: "ca-certificates.crt" } },
      },
    },
  ],
  needs: (_, { bundle }) => [
    { capability: "crd:cert-manager.io" },
    // A bundle with a missing source is not created.
    ...bundle.secrets.flatMap((secret, index) => authorityNeed(secret, `bundle.secrets[${index}]`)),
  ],
  provides: () => ["crd:trust.cert-manager.io"],
  definitions: { "trust.cert-manager.io/v1alpha1": { clusterWide: ["Bundle"] } },
});
