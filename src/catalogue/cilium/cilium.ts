import { z } from "zod";
import { type ClusterFacts, defineAddon, deployments, type Values } from "../../addons/addon.ts";
import { controlPlaneToleration, uninitializedToleration } from "../../addons/placement.ts";
import { gatewayApiNeed } from "../../addons/routes.ts";
import { compareVersions, kubernetesByCilium, latestPatch, minorNumber, minorOf } from "../../config/compatibility.ts";
import { problemIf } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { hasChange } from "../../model/defaults/changes.ts";
import { announcementSettings, announcements, announcesOnLink, speaksBgp } from "./announcements.ts";
import { announcingNodeWarnings, unannouncedWarnings } from "./announcing-nodes.ts";

const settings = announcementSettings.extend({
  /** Enables the Gateway API in Cilium. @default true */
  gatewayApi: z.boolean().default(true),
  /** Enables Hubble, which observes network flows, with its relay and web interface. @default true */
  hubble: z.boolean().default(true),
});

export default defineAddon({
  description: "network, kube-proxy replacement, load balancer, Gateway API and Hubble",
  tested: "pods",
  sources: [
    "https://github.com/cilium/charts, cilium-1.18.4.tgz: values.yaml, values.schema.json, templates/; github.com/cilium/cilium, v1.19.5: install/kubernetes/cilium/values.yaml",
    "https://github.com/cilium/cilium, Documentation/network/bgp-control-plane/bgp-control-plane-v2.rst, 1.18",
    "https://www.talos.dev/v1.11/kubernetes-guides/network/deploying-cilium/",
  ],
  chart: { repository: "https://helm.cilium.io", name: "cilium", version: ({ release }) => release.cilium },
  // Orrery also uses this table to order the upgrades of Kubernetes and Cilium, whose versions are set together in a
  // release.
  kubernetes: kubernetesByCilium,
  // Source: cilium/cilium, Documentation/operations/upgrade.rst.
  upgradePath: { up: "minor", down: "minor" },
  isTested: (version) => latestPatch("cilium", minorOf(version)) !== undefined,
  // Kubernetes creates the namespace; Talos exempts it from pod security.
  namespace: { name: "kube-system" },
  namespaceReason: "it is a part of the cluster itself",
  settings,
  // Before 1.18, Cilium has no address pools and BGP resources of version v2.
  check: (facts, chosen) =>
    problemIf(minorNumber(facts.release.cilium) < 18 && announcements(facts, chosen).length > 0, {
      path: "",
      message: `Cilium ${facts.release.cilium} cannot announce the cluster's addresses`,
      allowed: "a release with Cilium 1.18 or later",
    }),
  warnings: (facts, chosen, _, planned) => [
    ...(announcesOnLink(facts, chosen) ? announcingNodeWarnings(facts, chosen.l2NodeSelector) : []),
    ...unannouncedWarnings(facts, planned?.values ?? values(facts, chosen)),
  ],
  values,
  fixedValues: ["ipam.mode", "kubeProxyReplacement"],
  objects: announcements,
  beforeNetwork: true,
  waitsForDns,
  needs: (_, { gatewayApi }) =>
    gatewayApi ? [gatewayApiNeed("or set addons.cilium.settings.gatewayApi to false")] : [],
  after: [],
  provides: ({ addresses }) => [
    "cni",
    "crd:cilium.io",
    ...(addresses.loadBalancerRanges.length > 0 ? ["load-balancer"] : []),
  ],
  definitions: {
    "cilium.io/v2": {
      namespaced: ["CiliumNetworkPolicy"],
      clusterWide: [
        "CiliumBGPAdvertisement",
        "CiliumBGPClusterConfig",
        "CiliumBGPPeerConfig",
        "CiliumClusterwideNetworkPolicy",
        "CiliumLoadBalancerIPPool",
      ],
    },
    "cilium.io/v2alpha1": { clusterWide: ["CiliumL2AnnouncementPolicy"] },
  },
  classes: ({ gatewayAPI, ingressController }) => {
    const [gateway, ingress] = [Object(gatewayAPI), Object(ingressController)];
    return [
      ...(gateway.enabled ? [{ kind: "GatewayClass" as const, name: "cilium" }] : []),
      ...(ingress.enabled ? [{ kind: "IngressClass" as const, name: "cilium", isDefault: ingress.default }] : []),
    ];
  },
  definitionsFrom: "cilium-operator",
  workloads: (chartValues) => [
    { kind: "DaemonSet", name: "cilium", hostNetwork: true },
    { kind: "DaemonSet", name: "cilium-envoy", hostNetwork: true },
    { kind: "Deployment", name: "cilium-operator", hostNetwork: true },
    ...((chartValues.hubble as { enabled?: boolean } | undefined)?.enabled
      ? deployments("hubble-relay", "hubble-ui")
      : []),
  ],
  selectedBy: [{ cni: "cilium" }],
  byDefault: true,
  directOnly: "no other add-on can run without a network",
  // Cilium stays installed if the add-on is disabled, because running pods would lose their network.
  keptBy: "another tool",
  // The first installation pulls large images on every node.
  timeoutSeconds: 1200,
});

function values(facts: ClusterFacts, chosen: z.output<typeof settings>, overrides?: Values): Values {
  const { addresses, nodes } = facts;
  // Count all nodes, because operators also run on control planes, at most one per node.
  const operators = Math.min(2, nodes.length);
  const podRange = (v6: boolean) => addresses.podSubnets.find((cidr) => cidr.includes(":") === v6);
  // A direct route needs the other node on the same link, with an address of the route's family.
  const needsTunnels =
    addresses.otherSubnets !== undefined || addresses.podSubnets.length > addresses.nodeSubnets.length;
  return {
    cluster: { name: addresses.clusterName, id: addresses.clusterId },
    // Talos' controller manager assigns pod ranges to the nodes.
    ipam: { mode: "kubernetes" },
    ipv4: { enabled: podRange(false) !== undefined },
    ipv6: { enabled: podRange(true) !== undefined },
    routingMode: needsTunnels ? "tunnel" : "native",
    // The agent does not start with both direct routes and tunnels.
    autoDirectNodeRoutes: !needsTunnels && overrides?.routingMode !== "tunnel",
    ...(addresses.otherSubnets && !podRange(false) ? { underlayProtocol: "ipv6" } : {}),
    ipv4NativeRoutingCIDR: podRange(false),
    ipv6NativeRoutingCIDR: podRange(true),
    MTU: addresses.mtu,
    // Together with BPF host routing, BPF masquerading breaks cluster DNS if Talos forwards it to the host.
    ...(hasChange(facts, "ciliumMasquerade") || compareVersions(facts.release.cilium, "1.21") >= 0
      ? { bpf: { masquerade: false } }
      : {}),
    kubeProxyReplacement: true,
    // KubePrism: an API endpoint on every node that works before the network is up and without the VIP.
    k8sServiceHost: "localhost",
    k8sServicePort: 7445,
    // Talos mounts cgroup v2 itself and does not allow pods to load kernel modules.
    cgroup: { autoMount: { enabled: false }, hostRoot: "/sys/fs/cgroup" },
    securityContext: { capabilities: { ciliumAgent: agentCapabilities, cleanCiliumState: cleanCapabilities } },
    gatewayAPI: chosen.gatewayApi ? { enabled: true, enableAlpn: true, enableAppProtocol: true } : { enabled: false },
    bgpControlPlane: { enabled: speaksBgp(facts, chosen) },
    l2announcements: { enabled: announcesOnLink(facts, chosen) },
    // Raises the API rate limit, because each announced service has a lease that is renewed through the API.
    k8sClientRateLimit: announcesOnLink(facts, chosen) ? { qps: 32, burst: 64 } : undefined,
    hubble: chosen.hubble ? hubble : { enabled: false },
    ...(chosen.hubble ? { tls: { ca: { certValidityDuration: certificateDays } } } : {}),
    // No limits: if the agent runs out of memory, the node loses its network.
    resources: { requests: { cpu: "100m", memory: "384Mi" } },
    envoy: {
      resources: { requests: { cpu: "50m", memory: "96Mi" } },
      rollOutPods: true,
    },
    operator: {
      replicas: operators,
      rollOutPods: true,
      resources: { requests: { cpu: "20m", memory: "128Mi" } },
      podDisruptionBudget: { enabled: operators > 1, maxUnavailable: 1 },
      ...operatorTolerations(facts),
    },
    // Restarts the agents when their settings change.
    rollOutCiliumPods: true,
  };
}

/**
 * Returns the operator's tolerations for downstream clusters. In the charts 1.18.0 and 1.18.1, it does not tolerate the
 * taint of a cloud provider, and the agents wait for the operator.
 * Source: github.com/cilium/cilium/pull/41098.
 */
function operatorTolerations({ clusterApi, release }: ClusterFacts): Values {
  if (!clusterApi || !/^1\.18\.[01]$/.test(release.cilium)) return {};
  const notReady = ["node.kubernetes.io/not-ready", "node.cilium.io/agent-not-ready"];
  const others = notReady.map((key) => ({ key, operator: "Exists" }));
  return { tolerations: [controlPlaneToleration, uninitializedToleration, ...others] };
}

/**
 * Returns whether the Helm release only becomes ready once the cluster has DNS. Hubble Relay finds the agents through
 * DNS, and neither it nor Hubble UI tolerates the taint of a cloud provider. With the chart's defaults, Helm does not
 * wait for them, because their only pod may be unavailable.
 */
function waitsForDns({ hubble: chosen }: Values): boolean {
  return ["relay", "ui"].some(
    (part) =>
      Number(valueAt(chosen, [part, "replicas"])) > 1 || valueAt(chosen, [part, "updateStrategy"]) !== undefined,
  );
}

const agentCapabilities = `CHOWN KILL NET_ADMIN NET_RAW IPC_LOCK SYS_ADMIN SYS_RESOURCE DAC_OVERRIDE FOWNER SETGID
  SETUID`.split(/\s+/);
const cleanCapabilities = ["NET_ADMIN", "SYS_ADMIN", "SYS_RESOURCE"];

/**
 * Validity of Cilium's CA and Hubble's certificates. It is long, because the chart reuses them in every upgrade, and
 * `up` does not renew them in downstream clusters.
 */
const certificateDays = 3650;

const hubble = {
  enabled: true,
  relay: {
    enabled: true,
    rollOutPods: true,
    resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "512Mi" } },
  },
  ui: {
    enabled: true,
    rollOutPods: true,
    frontend: { resources: { requests: { cpu: "10m", memory: "32Mi" }, limits: { memory: "128Mi" } } },
    backend: { resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } } },
  },
  // Helm generates the certificates. The alternative, a job after the installation, never runs if Helm waits for the
  // pods.
  tls: { auto: { method: "helm", certValidityDuration: certificateDays } },
};
