/**
 * Schemas for the nodes and addresses of one downstream cluster. They reuse the node settings of clusters with their
 * own stack, as far as Cluster API supports them.
 */
import { z } from "zod";
import { nodeSettings, poolName } from "./node.ts";
import { addressRange } from "./values.ts";

export const machineSizes = {
  cores: z.number().int().min(1).max(512),
  memoryMiB: z.number().int().multipleOf(8).min(2048).max(4_194_304),
  diskGiB: z.number().int().min(10).max(9999),
};

const groupSettings = z.strictObject({
  /** CPU cores of a node. @default those of the cluster */
  cores: machineSizes.cores.optional(),
  /** Memory of a node, in MiB. @default that of the cluster */
  memoryMiB: machineSizes.memoryMiB.optional(),
  /** System disk of a node, in GiB. @default that of the cluster */
  diskGiB: machineSizes.diskGiB.optional(),
  /** Storage of the disks on Proxmox VE. @default `downstream.proxmox.storage` */
  storage: nodeSettings.shape.storage,
  /** Some of `downstream.proxmox.hosts`. @default all */
  hosts: z.array(z.string()).min(1).optional(),
  /** Labels of the Kubernetes nodes. */
  labels: nodeSettings.shape.labels,
  /** Annotations of the Kubernetes nodes. */
  annotations: nodeSettings.shape.annotations,
  /** Taints of the Kubernetes nodes. */
  taints: nodeSettings.shape.taints,
  /** Kernel parameters. */
  sysctls: nodeSettings.shape.sysctls,
  /** Patches of the machine configuration, applied after those of the cluster. */
  patches: nodeSettings.shape.patches,
});

const planeCount = z.literal([1, 3, 5]);

const planeSettings = groupSettings.extend({
  /** Number of control plane nodes. @default 1 */
  count: planeCount.default(1),
});

const scaledWorkers = z.strictObject({
  /** Minimum number of workers. The autoscaler removes a worker after ten idle minutes, unless it may hold the only copy of a volume, or a pod with `emptyDir` or `hostPath` lacks the annotation `cluster-autoscaler.kubernetes.io/safe-to-evict: "true"`. */
  min: z.number().int().min(1),
  /** Maximum number of workers. */
  max: z.number().int().min(1),
});

const downstreamPool = groupSettings.extend({
  /** Number of workers. @default 2 in the pool `wk`, 1 in others */
  count: z.number().int().min(0).max(500).optional(),
  /** Minimum number of workers for the autoscaler, instead of `count`. */
  min: z.number().int().min(1).max(500).optional(),
  /** Maximum number of workers for the autoscaler. */
  max: z.number().int().min(1).max(500).optional(),
});

export const downstreamPlanes = z.union([planeCount, planeSettings]);

export const downstreamWorkers = z.union([z.number().int().min(0), scaledWorkers, z.record(poolName, downstreamPool)]);

const ipv4Range = addressRange.refine((range) => !range.includes(":"), "IPv4 addresses");

export const ownAddresses = z.strictObject({
  /** Address of the Kubernetes API, in `nodeSubnet`. It cannot change later. @default derived from `id` */
  vip: z.ipv4().optional(),
  /** Addresses of the nodes: `192.168.1.101-192.168.1.130`. Later, the range can only grow. @default 15, derived from `id` */
  nodeRange: ipv4Range.optional(),
  /** Addresses for LoadBalancer Services: `192.168.1.224/27` or `192.168.1.200-192.168.1.220`. @default 16, derived from `id` */
  loadBalancerRanges: z.array(ipv4Range).min(1).max(16).optional(),
  /** One range for pods. It cannot change later. @default derived from `id` */
  podSubnets: z.array(z.cidrv4()).min(1).max(1).optional(),
  /** One range for services. It cannot change later. @default derived from `id` */
  serviceSubnets: z.array(z.cidrv4()).min(1).max(1).optional(),
});

export type PoolSettings = z.output<typeof downstreamPool>;
export type WorkerBounds = z.output<typeof scaledWorkers>;
