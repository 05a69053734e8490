import { z } from "zod";
import { type ClusterFacts, defineAddon, deployments, type KubernetesObject } from "../../addons/addon.ts";
import { addressNeed, nodeFolder } from "../../addons/common-needs.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import { contains, parseRange } from "../../model/ranges.ts";
import { trafficPolicy } from "../cilium/announcements.ts";

const settings = z.strictObject({
  /** Address of its services for machines, one of the cluster's load-balancer addresses. */
  address: z.ipv4(),
  /** Address for downloads of the installation's operating system, another load-balancer address. */
  artifactsAddress: z.ipv4(),
  /** DHCP mode: `reservation` answers known machines, `proxy` works next to another DHCP server. @default proxy */
  dhcp: z.enum(["reservation", "proxy", "auto-proxy"]).default("proxy"),
});

const namespace = "tinkerbell";
const artifactsPort = 7173;
/** Folder on the nodes for the operating system that installs machines. */
const artifactsFolder = "/var/lib/hookos";

export default defineAddon({
  description: "installs bare-metal machines over the network, for Cluster API and your own workflows",
  tested: "process",
  sources: [
    "https://github.com/tinkerbell/tinkerbell, v0.25.0: helm/tinkerbell/README.md, values.yaml, templates/, crd/bases/",
    "https://github.com/cilium/cilium, v1.18.4: Documentation/network/l2-announcements.rst: not with externalTrafficPolicy Local",
  ],
  chart: { repository: "oci://ghcr.io/tinkerbell/charts", name: "tinkerbell", version: "v0.25.0" },
  // Creates an interface on the node's network to receive requests from machines without an address.
  namespace: { name: namespace, podSecurity: "privileged" },
  movable: true,
  settings,
  example: { address: "10.101.27.10", artifactsAddress: "10.101.27.11" },
  check,
  values: ({ addresses }, { address, artifactsAddress, dhcp }) => ({
    publicIP: address,
    artifactsFileServer: `http://${artifactsAddress}:${artifactsPort}`,
    // Requests through a service come from a pod's address; the machine's address is in a header.
    trustedProxies: addresses.podSubnets,
    deployment: {
      envs: { smee: { dhcpMode: dhcp } },
      resources: { requests: { cpu: "100m", memory: "128Mi" }, limits: { memory: "512Mi" } },
    },
    // The chart cannot configure address families, so services for machines are separate objects.
    service: { type: "ClusterIP" },
    optional: {
      kubevip: { enabled: false },
      osie: { service: { type: "ClusterIP" }, deployment: { strategy: { type: "Recreate" } } },
      // By default, the chart uses the kubelet's /tmp, which is deleted at every restart.
      hookos: { persistence: { localPersistentVolume: { path: artifactsFolder, storageClassName: "hookos" } } },
    },
  }),
  objects: (facts, { address, artifactsAddress }, platform) => [
    forMachines(trafficPolicy(facts, platform), "tinkerbell", address, [
      ["dhcp", 67, "UDP"],
      ["tftp", 69, "UDP"],
      ["syslog", 514, "UDP"],
      ["ssh", 2222, "TCP"],
      ["http", 7080, "TCP"],
      ["grpc", 42_113, "TCP"],
    ]),
    forMachines(trafficPolicy(facts, platform), "hookos", artifactsAddress, [["hook-http", artifactsPort, "TCP"]]),
  ],
  needs: () => [addressNeed()],
  provides: () => ["crd:tinkerbell.org"],
  definitions: {
    "tinkerbell.org/v1alpha1": { namespaced: ["Hardware", "Template", "Workflow", "WorkflowRuleSet"] },
    "bmc.tinkerbell.org/v1alpha1": { namespaced: ["Job", "Machine", "Task"] },
  },
  definitionsFrom: "tinkerbell",
  workloads: () => deployments("tinkerbell", "hookos"),
  machine: () => [
    nodeFolder(
      artifactsFolder,
      "tinkerbell stores the operating system for installations there, and the kubelet mounts it",
    ),
  ],
});

function check({ addresses }: ClusterFacts, { address, artifactsAddress }: z.output<typeof settings>): Problem[] {
  const ranges = addresses.loadBalancerRanges.filter(isIpv4);
  const range = ranges.join(" or ");
  return [
    ...problemIf(!addresses.serviceSubnets.some(isIpv4), {
      path: "address",
      value: address,
      message: "is IPv4, but the cluster's services use IPv6 only",
    }),
    ...problemIf(address === artifactsAddress, {
      path: "artifactsAddress",
      value: artifactsAddress,
      message: "is the address of its other services",
      allowed: `another address of ${range}`,
    }),
    ...Object.entries({ address, artifactsAddress }).flatMap(([path, value]) =>
      problemIf(range && !ranges.some((each) => contains(parseRange(each), parseRange(value))), {
        path,
        value,
        message: "is not a load-balancer address of the cluster",
        allowed: `one in ${range}`,
      }),
    ),
  ];
}

function isIpv4(cidr: string): boolean {
  return cidr.includes(".");
}

/**
 * Returns a load-balancer Service for the machines that boot from the network. They use IPv4, and are identified by
 * their source address.
 */
function forMachines(
  externalTrafficPolicy: string,
  app: string,
  address: string,
  ports: [name: string, port: number, protocol: string][],
): KubernetesObject {
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: {
      name: `${app}-machines`,
      namespace,
      annotations: { "lbipam.cilium.io/ips": address, "pulumi.com/skipAwait": "true" },
    },
    spec: {
      type: "LoadBalancer",
      ipFamilyPolicy: "SingleStack",
      ipFamilies: ["IPv4"],
      externalTrafficPolicy,
      selector: { app },
      ports: ports.map(([name, port, protocol]) => ({ name, port, protocol, targetPort: name })),
    },
  };
}
