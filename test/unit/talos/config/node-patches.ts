import type { ClusterConfig } from "../../../../src/config/index.ts";
import type { MachineRequirement, NodePlan } from "../../../../src/model/facts.ts";
import { clusterPatches } from "../../../../src/talos/config/patches/patches.ts";
import { clusterConfig, clusterFacts, home, shared } from "../fixtures.ts";

/** All settings of a cluster that affect machines. */
const everything = {
  purpose: "Test & play",
  owner: "platform",
  contacts: ["platform@example.net"],
  nodes: {
    watchdog: true,
    labels: { tier: "test" },
    annotations: { note: "x" },
    taints: [{ key: "dedicated", value: "test", effect: "NoSchedule" }],
    sysctls: { "vm.max_map_count": "262144" },
    dataDisksGiB: [20],
    userVolumes: [{ name: "data", diskMatch: "!system_disk", minSizeGiB: 10, maxSizeGiB: 20 }],
    patches: [{ machine: { sysctls: { "fs.inotify.max_user_watches": "1048576" } } }],
  },
  machine: {
    dnsServers: ["fd00::53"],
    searchDomains: ["example.net"],
    scheduleOnControlPlanes: true,
    exposeControlPlaneMetrics: true,
    certificateNames: ["api.example.net"],
    diskEncryption: "nodeID",
    registryMirrors: { "docker.io": ["https://mirror.example.net"] },
    oidc: { issuerUrl: "https://id.example.net", clientId: "kubernetes" },
    auditPolicy: { apiVersion: "audit.k8s.io/v1", kind: "Policy", rules: [{ level: "RequestResponse" }] },
    patches: [{ apiVersion: "v1alpha1", kind: "KmsgLogConfig", name: "logs", url: "tcp://[fd00::1]:3478" }],
    controlPlanePatches: [{ cluster: { apiServer: { extraArgs: { "event-ttl": "4h" } } } }],
    workerPatches: [{ machine: { kubelet: { extraArgs: { v: "4" } } } }],
  },
};

const clusters: Record<string, ClusterConfig> = {
  sol: clusterConfig({ overrides: { solwk01: { gpu: { mapping: "igpu" } } } }),
  terra: clusterConfig({ id: 103, release: "candidate", network: { mode: "vlan", bgp: { bfd: true } } }),
  ceres: clusterConfig({ id: 104, release: "candidate", ...everything }),
  home: { ...home, release: "candidate" },
};
const requirements: MachineRequirement[] = [
  { nodes: "controlplane", patch: { cluster: { coreDNS: { disabled: true } } }, reason: "another DNS service" },
  { nodes: { name: "solwk01" }, patch: { machine: { nodeLabels: { gpu: "intel" } } }, reason: "a plugin looks for it" },
  {
    nodes: "all",
    patch: { machine: { kubelet: { extraArgs: { "rotate-server-certificates": "true" } } } },
    reason: "certificates are approved",
  },
];

/** Patches of a node with their reasons. */
export interface NodePatches {
  node: NodePlan;
  patches: string[];
  talos: string;
  kubernetes: string;
}

/** Returns the patches for all nodes of an example cluster. @param release by default, the cluster's own */
export function patchesOf(cluster: string, release?: string): NodePatches[] {
  const config = { ...(clusters[cluster] as ClusterConfig), ...(release && { release }) };
  const facts = clusterFacts(config, cluster);
  const { talos, kubernetes } = facts.release;
  const patchesFor = clusterPatches({ facts, config, shared, requirements });
  return facts.nodes.map((node) => ({
    node,
    patches: patchesFor(node, `registry.example.net/talos/installer:${talos}`),
    talos,
    kubernetes,
  }));
}
