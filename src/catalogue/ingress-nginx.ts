import { z } from "zod";
import { defineAddon } from "../addons/addon.ts";
import { addressNeed } from "../addons/common-needs.ts";
import { replicaSettings, replicasOf, serviceFamilies, spreadOverNodes } from "../addons/placement.ts";
import { valueAt } from "../config/schema-tree.ts";

const settings = replicaSettings.extend({
  /** Serves Ingress objects without a class. @default false */
  defaultClass: z.boolean().default(false),
});

/**
 * The project was retired in March 2026: 1.15 is its last minor version and gets no more security fixes. The add-on is
 * for clusters that migrate; docs/traffic.md describes how to move to envoy-gateway.
 */
export default defineAddon({
  description: "Ingress with NGINX; retired in March 2026, see traffic.md to migrate to the Gateway API",
  tested: "objects",
  retired:
    "the project was retired in March 2026 and gets no security fixes, so its NGINX keeps a buffer overflow in rewrites (CVE-2026-42945); use the Gateway API, see docs/traffic.md",
  sources: [
    "https://github.com/kubernetes/ingress-nginx, helm-chart-4.15.1: charts/ingress-nginx/values.yaml, templates/_helpers.tpl",
    "https://github.com/kubernetes/ingress-nginx, helm-chart-4.15.1: README.md: retirement, Kubernetes versions",
    "https://nginx.org/en/security_advisories.html: CVE-2026-42945 affects NGINX up to 1.30.0, and images/nginx of controller-v1.15.1 builds 1.27.1 without a patch for it",
  ],
  chart: { repository: "https://kubernetes.github.io/ingress-nginx", name: "ingress-nginx", version: "4.15.1" },
  kubernetes: { "4.15": { from: "1.31", to: "1.35" } },
  namespace: { name: "ingress-nginx", podSecurity: "restricted" },
  movable: true,
  settings,
  values: (facts, { replicas, defaultClass }) => ({
    controller: {
      // The chart creates a disruption budget for two or more replicas.
      replicaCount: replicasOf(facts, replicas),
      ingressClassResource: { default: defaultClass },
      watchIngressWithoutClass: defaultClass,
      priorityClassName: "system-cluster-critical",
      topologySpreadConstraints: spreadOverNodes({
        "app.kubernetes.io/name": "ingress-nginx",
        "app.kubernetes.io/component": "controller",
      }),
      service: serviceFamilies(facts.addresses.serviceSubnets),
    },
  }),
  needs: () => [addressNeed()],
  provides: () => ["ingress-class:nginx"],
  classes: (values) => {
    const at = (...path: string[]): unknown => valueAt(values, ["controller", ...path]);
    const name = String(at("ingressClassResource", "name") ?? "nginx");
    const legacyName = String(at("ingressClass") ?? "nginx");
    return [{ kind: "IngressClass", name, legacyName, isDefault: at("watchIngressWithoutClass") === true }];
  },
  workloads: () => [{ kind: "Deployment", name: "ingress-nginx-controller" }],
  selectedBy: [{ "ingress-controller": "true" }],
});
