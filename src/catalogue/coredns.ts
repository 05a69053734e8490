import { z } from "zod";
import { defineAddon } from "../addons/addon.ts";
import {
  canMoveReplicas,
  controlPlaneToleration,
  replicasOf,
  spreadOverNodes,
  uninitializedToleration,
} from "../addons/placement.ts";

const settings = z.strictObject({
  /** Replicas of the server. @default 2, or 1 if the cluster has only one node */
  replicas: z.number().int().min(1).optional(),
  /** Maximum time in seconds to cache answers. 0 disables the cache. @default 30 */
  cacheSeconds: z.number().int().min(0).default(30),
});

/**
 * Selects the pods of Talos' own CoreDNS, which has the same names. In a running cluster, Helm adopts its Deployment,
 * whose selector cannot change, and updates it without downtime. The same happens in reverse if the add-on is disabled.
 */
const label = { "k8s-app": "kube-dns" };

/** Sorts addresses as Talos does, because the first address of a Service cannot change. */
function ipv4First(addresses: readonly string[]): string[] {
  return [...addresses].sort((a, b) => Number(a.includes(":")) - Number(b.includes(":")));
}

export default defineAddon({
  description: "cluster DNS, replaces the one that Talos deploys",
  tested: "pods",
  sources: [
    "https://github.com/coredns/helm, coredns-1.46.2: values.yaml, templates/service.yaml, templates/deployment.yaml",
    "https://github.com/siderolabs/talos, v1.11.5: cluster.coreDNS; internal/app/machined/pkg/controllers/k8s/internal/k8stemplates/coredns.go: its Deployment coredns and Service kube-dns, IPv4 first",
    "https://github.com/siderolabs/talos, v1.11.5 and v1.13.0: internal/app/machined/pkg/controllers/k8s/manifest_apply.go: existing objects are neither changed nor deleted",
  ],
  chart: { repository: "https://coredns.github.io/helm", name: "coredns", version: "1.50.10" },
  namespace: { name: "kube-system" },
  namespaceReason: "it is a part of the cluster itself",
  settings,
  // All nodes count for the replicas, because CoreDNS also runs on control planes.
  values: ({ addresses: { dnsServiceAddresses }, nodes, clusterApi, dnsDomain }, { replicas, cacheSeconds }) => ({
    replicaCount: replicasOf({ nodes }, replicas, nodes.length),
    priorityClassName: "system-cluster-critical",
    serviceAccount: { create: true },
    // Other components find the cluster DNS by this label and service name.
    k8sAppLabelOverride: label["k8s-app"],
    deployment: { selector: { matchLabels: label } },
    service: {
      name: "kube-dns",
      selector: label,
      clusterIP: ipv4First(dnsServiceAddresses)[0],
      clusterIPs: ipv4First(dnsServiceAddresses),
      ipFamilyPolicy: dnsServiceAddresses.length > 1 ? "RequireDualStack" : "SingleStack",
    },
    servers: [
      {
        zones: [{ zone: ".", use_tcp: true }],
        port: 53,
        plugins: [
          { name: "errors" },
          { name: "health", configBlock: "lameduck 10s" },
          { name: "ready" },
          {
            name: "kubernetes",
            // Always serve cluster.local too, because many charts assume it. Reverse lookups return names in the first
            // domain.
            parameters: `${dnsDomain ? `${dnsDomain} ` : ""}cluster.local in-addr.arpa ip6.arpa`,
            configBlock: "pods insecure\nfallthrough in-addr.arpa ip6.arpa\nttl 30",
          },
          { name: "prometheus", parameters: ":9153" },
          { name: "forward", parameters: ". /etc/resolv.conf", configBlock: "max_concurrent 1000" },
          // For 0, omit the plugin: the chart drops a parameter of 0, which would leave CoreDNS' default of an hour.
          ...(cacheSeconds === 0 ? [] : [{ name: "cache", parameters: cacheSeconds }]),
          { name: "loop" },
          { name: "reload" },
          { name: "loadbalance" },
        ],
      },
    ],
    tolerations: [controlPlaneToleration, ...(clusterApi ? [uninitializedToleration] : [])],
    topologySpreadConstraints: spreadOverNodes(label),
    podDisruptionBudget: canMoveReplicas({ nodes }, replicasOf({ nodes }, replicas, nodes.length), nodes.length)
      ? { maxUnavailable: 1, selector: { matchLabels: label } }
      : {},
    // The chart's default limit is 0.1 CPU, and throttled DNS slows down all workloads.
    resources: { requests: { cpu: "100m", memory: "128Mi" }, limits: { cpu: "2", memory: "256Mi" } },
  }),
  provides: () => ["dns"],
  machine: () => [
    {
      nodes: "controlplane",
      patch: { cluster: { coreDNS: { disabled: true } } },
      reason: "the add-on coredns serves DNS",
    },
  ],
  keptBy: "Talos",
  directOnly: "delivery engines need DNS to download charts",
});
