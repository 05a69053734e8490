import { type ClusterFacts, defineAddon, noSettings } from "../addons/addon.ts";
import { disruptionBudgetOf, replicasOf } from "../addons/placement.ts";
import { goText, kubernetesDocument } from "../config/go-yaml.ts";
import { nodeRanges } from "../model/addressing.ts";

const approver = {
  name: "kubelet-csr-approver",
  namespace: "kube-system",
  matchLabels: { "app.kubernetes.io/instance": "kubelet-csr-approver" },
};

export default defineAddon({
  description: "approves serving certificates of kubelets whose name and addresses belong to the cluster",
  tested: "pods",
  sources: [
    "https://github.com/postfinance/kubelet-csr-approver, v1.2.14: charts/kubelet-csr-approver/values.yaml, README.md",
    "https://www.talos.dev/v1.11/kubernetes-guides/configuration/deploy-metrics-server/",
  ],
  chart: {
    repository: "https://postfinance.github.io/kubelet-csr-approver",
    name: "kubelet-csr-approver",
    version: "1.3.0",
  },
  namespace: { name: "kube-system" },
  namespaceReason: "it is a part of the cluster itself",
  settings: noSettings,
  values: (facts) => ({
    // Use a pattern instead of the node names, so that a new node does not change the Helm release.
    providerRegex: nameRule(facts),
    providerIpPrefixes: [...nodeRanges(facts.addresses), ...facts.addresses.globalSubnets],
    // Node names have no DNS records.
    bypassDnsResolution: true,
    // Count all nodes, because the approver also runs on control plane nodes.
    replicas: replicasOf(facts, undefined, facts.nodes.length),
    extraObjects: disruptionBudgetOf(facts, 2, approver, facts.nodes.length).map((budget) =>
      goText(kubernetesDocument(budget)),
    ),
    priorityClassName: "system-cluster-critical",
  }),
  after: [],
  provides: () => ["kubelet-serving-certificates"],
  machine: () => [
    {
      nodes: "all",
      patch: { machine: { kubelet: { extraArgs: { "rotate-server-certificates": "true" } } } },
      reason: "kubelets request serving certificates, which kubelet-csr-approver approves",
    },
  ],
  selectedBy: [{ "metrics-server": "true" }],
});

/**
 * Returns a regular expression for the names of the cluster's nodes: generated names such as `solcp01`, and custom
 * names of nodes. Machines that Cluster API creates have the name of their group and a random suffix.
 */
function nameRule({ addresses, nodes, clusterApi }: ClusterFacts): string {
  const cluster = addresses.clusterName;
  const rule = clusterApi ? `${cluster}-(control-plane|workers)-[a-z0-9-]+` : `${cluster}[a-z]{2,6}[0-9]{2,3}`;
  const ruled = new RegExp(`^${rule}$`);
  const given = nodes
    // In a Sveltos template, the name of the cluster is a placeholder, so generated names are recognized by their pool.
    .filter(
      ({ name, pool, metal, derivedName }) =>
        !clusterApi && (metal || derivedName ? !ruled.test(name) : !/^[a-z]{2,6}$/.test(pool)),
    )
    .map(({ name, pool, metal, derivedName }) =>
      metal || derivedName ? name.replaceAll(".", "[.]") : `${cluster}${pool}[0-9]{2,3}`,
    );
  return `^(${[rule, ...new Set(given.sort())].join("|")})$`;
}
