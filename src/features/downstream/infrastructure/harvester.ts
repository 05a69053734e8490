/**
 * VMs on Harvester. Only Cluster API creates machines there.
 *
 * Source: github.com/rancher-sandbox/cluster-api-provider-harvester, v0.10.1: api/v1beta1/harvestercluster_types.go,
 * harvestermachine_types.go, docs/compatibility.md (Cluster API 1.12, Harvester 1.8), docs/troubleshooting.md (the
 * provider itself writes the provider ID on nodes).
 */

import type { DownstreamConfig, SharedConfig } from "../../../config/index.ts";
import type { Problem } from "../../../config/problems.ts";
import { clusterLabel } from "../../../model/downstream-names.ts";
import { type ExpectedSecret, secretPlaceholder } from "../../../model/facts.ts";
import type { MachineGroup } from "../../../model/machine-groups.ts";
import type { DownstreamCluster } from "../plan/downstream-cluster.ts";
import { providerObjects } from "../plan/object-names.ts";
import type { ClusterApiMachines, ClusterApiObjects, ReleaseOf } from "./infrastructure.ts";

const apiVersion = "infrastructure.cluster.x-k8s.io/v1beta1";

export const harvester: ClusterApiMachines = {
  installDisk: "/dev/vda",
  // Harvester has a load balancer for the API, and the provider writes its IDs itself.
  selfManaged: false,
  requiredSettings: "server, network, images and sshKeyPair",
  objects,
  credentials,
  deployed: (at) => ({
    HarvesterCluster: {
      vip: at("loadBalancerConfig", "ipPool", "rangeStart"),
      gateway: at("vmNetworkConfig", "gateway"),
      nodes:
        ["rangeStart", "rangeEnd"].flatMap((end) => at("vmNetworkConfig", "ipPool", end) ?? []).join("-") || undefined,
      infrastructure: "harvester",
      vmNetwork: at("loadBalancerConfig", "ipPool", "vmNetwork"),
    },
  }),
  problems,
};

function objects(args: DownstreamCluster): ClusterApiObjects {
  const secret = credentials(args.name);
  const cluster = clusterSpec(args, secret);
  return {
    ...providerObjects(args.name, apiVersion, "Harvester", cluster, (group) => machineSpec(args, group)),
    secret,
  };
}

function clusterSpec({ name, addresses, dnsServers, downstream }: DownstreamCluster, secret: ExpectedSecret) {
  const { server = "", namespace = "", network = "" } = downstream.harvester ?? {};
  const { first, last } = addresses.nodeRange;
  const [subnet] = addresses.nodeSubnets;
  const pool = { vmNetwork: network, subnet: subnet?.cidr, gateway: subnet?.gateway };
  return {
    server,
    targetNamespace: namespace,
    identitySecret: { namespace: secret.namespace, name: secret.name },
    // A fixed address: the API keeps it even if the load balancer is recreated.
    loadBalancerConfig: {
      ipamType: "pool",
      ipPool: { ...pool, rangeStart: addresses.vip, rangeEnd: addresses.vip },
      listeners: [],
      description: `Kubernetes API of ${name}`,
    },
    vmNetworkConfig: {
      ipPool: { ...pool, rangeStart: first, rangeEnd: last },
      gateway: subnet?.gateway,
      subnetMask: maskOf(Number(subnet?.cidr.split("/")[1])),
      dnsServers,
    },
  };
}

function machineSpec({ releaseName, downstream }: DownstreamCluster, group: MachineGroup) {
  const { network = "", images = {}, sshKeyPair = "" } = downstream.harvester ?? {};
  return {
    cpu: group.cores,
    memory: `${group.memoryMiB}Mi`,
    // Required by the provider, but not used by Talos.
    sshUser: "talos",
    sshKeyPair,
    networks: [network],
    volumes: [{ volumeType: "image", imageName: images[releaseName], volumeSize: `${group.diskGiB}Gi`, bootOrder: 1 }],
    firmware: { efi: true },
  };
}

function credentials(name: string): ExpectedSecret {
  return {
    configKey: "downstreamHarvesterKubeconfig",
    description: "kubeconfig for Harvester, with which Cluster API creates VMs",
    name: `${name}-harvester`,
    namespace: name,
    keys: { kubeconfig: secretPlaceholder },
    labels: { [clusterLabel]: name },
  };
}

/** Returns `255.255.255.0` for 24. */
function maskOf(prefixLength: number): string {
  const bits = "1".repeat(prefixLength).padEnd(32, "0");
  return [0, 8, 16, 24].map((at) => Number.parseInt(bits.slice(at, at + 8), 2)).join(".");
}

function problems({ harvester }: DownstreamConfig, _shared: SharedConfig, clusters: readonly ReleaseOf[]): Problem[] {
  if (!harvester) return [];
  return clusters
    .filter(({ release }) => !(release in harvester.images))
    .map(({ name, release }) => ({
      path: `downstream.harvester.images.${release}`,
      message: `is missing, but ${name} uses this release`,
      allowed: "an image on Harvester, as namespace/name",
    }));
}
