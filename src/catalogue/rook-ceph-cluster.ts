import { z } from "zod";
import { type ClusterFacts, defineAddon, type NodePlan, type Problem, type Values } from "../addons/addon.ts";
import { cephDiskCheck } from "../addons/ceph-disks.ts";
import { managerPoolCheck } from "../addons/ceph-pools.ts";
import { daemonRequests } from "../addons/ceph-requests.ts";
import { inRange } from "../addons/charts/version-range.ts";
import { classProblems, storageClass } from "../addons/common-needs.ts";
import { controlPlaneToleration, daemonNodes, tolerationsOf } from "../addons/placement.ts";
import { reclaimPolicyCheck } from "../addons/reclaim-policy.ts";
import { expressionProblems } from "../addons/regular-expressions.ts";
import { chartVersionOf } from "../addons/versions/chart-version.ts";
import { unknownName } from "../config/index.ts";
import { valueAt } from "../config/schema-tree.ts";
import { objectName } from "../config/values.ts";
import { describeSetting } from "../model/answers.ts";
import { acceptsPods, nodesForPods } from "../model/scheduling.ts";
import { cephShortage } from "../operations/addons/ceph-start.ts";
import type { CephCluster } from "../operations/clients/custom-objects.ts";
import type { StorageLayout } from "../operations/guards/storage-fit.ts";
import { keyTypeWarnings } from "../operations/observed/storage/ceph-report.ts";
import { cephDriver, cephSubjects, cephTolerations } from "../operations/observed/storage/volume-ceph.ts";
import { listAt } from "../talos/config/patches/stack-patches.ts";

const settings = z.strictObject({
  /**
   * Disks for Ceph. All data on them is lost. If a VM with such a disk has less than 12 GiB of memory, a new
   * installation gets smaller requests and no CephFS driver. To keep these two settings, put them in `values` before
   * you move the add-on to Git. @default all data disks of the VMs that can run Ceph
   */
  disks: z
    .discriminatedUnion("by", [
      z.strictObject({
        /** Selects disks by the same rule on every node. */
        by: z.literal("path"),
        /** Regular expression over device paths: `^/dev/disk/by-path/.*-scsi-0:0:0:1$`. */
        filter: z.string().min(1),
      }),
      z.strictObject({
        /** Lists the disks of each node. */
        by: z.literal("node"),
        /** Device paths by node name: `/dev/disk/by-id/ata-...`. */
        devices: z.record(z.string(), z.array(z.string().regex(/^\/dev\//, "a device path")).min(1)),
      }),
    ])
    .optional(),
  /**
   * Also runs Ceph on the control plane nodes that accept no other pods, if `disks.devices` lists those nodes or
   * `disks` isn't set. @default false
   */
  onControlPlanes: z.boolean().default(false),
  /** Pools of block devices, each with a storage class of the same name. @default ceph-block, three copies, default class */
  blockPools: z
    .array(
      z.strictObject({
        /** Name of the pool and of its storage class. */
        name: objectName,
        /** Replicas, on different nodes. @default 3 */
        copies: z.number().int().min(1).max(5).default(3),
        /** Marks the class as the default. @default false */
        default: z.boolean().default(false),
        /** Reclaim policy for devices whose PVC is deleted. `Retain` also applies to existing volumes. @default Delete */
        reclaimPolicy: z.enum(["Delete", "Retain"]).default("Delete"),
      }),
    )
    .default([{ name: "ceph-block", copies: 3, default: true, reclaimPolicy: "Delete" }]),
  /**
   * Creates a file system that several pods can mount at the same time, with the storage class `ceph-filesystem`.
   * @default false
   */
  fileSystem: z.boolean().default(false),
  /** Creates snapshot classes for the pools and the file system. @default false */
  snapshots: z.boolean().default(false),
  /** Encrypts the disks. @default false */
  encrypted: z.boolean().default(false),
});
type Written = z.output<typeof settings>;
type Settings = Written & { disks: NonNullable<Written["disks"]> };

const namespace = "rook-ceph";
const drivers = ["rook-ceph.rbd.csi.ceph.com", "rook-ceph.cephfs.csi.ceph.com"];
const chart = { repository: "https://charts.rook.io/release", name: "rook-ceph-cluster", version: "v1.20.11" };

/** The chart's names for its snapshot classes, by the key of their values. */
const snapshotClasses = {
  cephBlockPoolsVolumeSnapshotClass: "ceph-block",
  cephFileSystemVolumeSnapshotClass: "ceph-filesystem",
};

export default defineAddon({
  description: "Ceph cluster on chosen disks, with pools, storage classes and a file system",
  tested: "pods",
  sources: [
    "https://github.com/rook/rook, v1.19.10 and v1.20.6: deploy/charts/rook-ceph-cluster/values.yaml, templates/",
    "https://github.com/rook/rook, v1.19.10: Documentation/CRDs/Cluster/ceph-cluster-crd.md: storage selection, network settings",
    "https://github.com/rook/rook, v1.19.10: Documentation/Storage-Configuration/Advanced/cephx-key-rotation.md: warnings about key types",
    "https://github.com/siderolabs/talos, v1.11.5: internal/integration/k8s/testdata/rook-ceph-cluster-values.yaml",
  ],
  chart,
  sameVersionAs: "rook-ceph",
  namespace: { name: namespace, podSecurity: "privileged" },
  namespaceReason: "the names of its CSI drivers contain the namespace",
  settings,
  example: { disks: { by: "path", filter: "^/dev/disk/by-path/.*-scsi-0:0:0:1$" } },
  dataFolder: { value: ["cephClusterSpec", "dataDirHostPath"] },
  runsOn: (facts) => daemonNodes(facts, []),
  hazards: (_, { disks }) => (disks?.by === "path" ? expressionProblems("disks.filter", disks.filter) : []),
  check: (facts, chosen) => {
    const problems = chosen.disks ? [] : defaultDiskProblems(facts, chosen);
    return problems.length > 0 ? problems : check(facts, withDisks(facts, chosen));
  },
  warnings: (facts, chosen) => unusedDiskWarnings(facts, withDisks(facts, chosen)),
  values: (facts, chosen) => ({
    operatorNamespace: namespace,
    cephClusterSpec: {
      ...clusterSpec(facts, withDisks(facts, chosen)),
      ...withoutLastingWarnings(facts, withDisks(facts, chosen)),
    },
    cephBlockPools: chosen.blockPools.map(blockPool),
    cephFileSystems: chosen.fileSystem ? [fileSystem] : [],
    // Object stores need a separate add-on.
    cephObjectStores: [],
    cephBlockPoolsVolumeSnapshotClass: { enabled: chosen.snapshots, isDefault: chosen.snapshots },
    cephFileSystemVolumeSnapshotClass: { enabled: chosen.snapshots && chosen.fileSystem, isDefault: false },
  }),
  needs: (_, { snapshots }) => [
    { capability: "crd:ceph.rook.io" },
    ...(snapshots
      ? [
          {
            capability: "crd:snapshot.storage.k8s.io",
            otherwise: "or set addons.rook-ceph-cluster.settings.snapshots to false",
          },
        ]
      : []),
  ],
  after: [],
  provides: (_, { blockPools, fileSystem: shared }) => [
    ...new Set([
      ...blockPools.flatMap((pool) => storageClass(pool.name, pool.default)),
      ...(shared ? storageClass(fileSystem.name as string, false) : []),
    ]),
  ],
  providesWith: { "default-storage-class": "blockPools[0].default" },
  volumeDrivers: drivers,
  remaining: [reclaimPolicyCheck(drivers), cephDiskCheck, managerPoolCheck],
  poolPerClass: true,
  classes: (values) =>
    Object.entries(snapshotClasses).flatMap(([key, usual]) => {
      const { enabled, name = usual } = Object(values[key]);
      return enabled ? { kind: "VolumeSnapshotClass", name } : [];
    }),
  layout,
  // The operator starts the daemons after the Helm release is ready.
  workloads: () => [],
  mainObject: { apiVersion: "ceph.rook.io/v1", kind: "CephCluster", metadata: { name: namespace, namespace } },
  // Waits up to 20 minutes for Ceph, because each node pulls its image, and the monitors start one at a time.
  start: {
    name: "Ceph",
    awaited: "the OSDs of Ceph",
    harm: "accepts no writes",
    timeoutSeconds: 1200,
    reasons: cephShortage,
  },
  requests: daemonRequests,
  selectedBy: [{ "rook-ceph": "true" }],
});

/**
 * Fills in the default for `disks`. It selects the VMs' data disks by their interfaces, so that Ceph never takes a disk
 * that proxmox-csi attaches.
 */
function withDisks(facts: ClusterFacts, chosen: Written): Settings {
  if (chosen.disks) return { ...chosen, disks: chosen.disks };
  const devices = nodesWithDataDisks(facts, chosen).map((node) => [node.name, dataDiskPaths(node)]);
  return { ...chosen, disks: { by: "node", devices: Object.fromEntries(devices) } };
}

export function nodesWithDataDisks(
  facts: ClusterFacts,
  { onControlPlanes }: Pick<Written, "onControlPlanes">,
): NodePlan[] {
  return facts.nodes.filter((node) => dataDiskPaths(node).length > 0 && (onControlPlanes || !isReserved(facts, node)));
}

function dataDiskPaths({ vm }: NodePlan): string[] {
  return (vm?.disks.slice(1) ?? []).map((disk) => `/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-${disk.interface}`);
}

/**
 * Reports why `disks` must be set, if no VM has a data disk for the default.
 * src/program/plan/guards/storage/ceph-default-disks.ts checks that nothing else is meant to use the disks.
 */
function defaultDiskProblems(facts: ClusterFacts, chosen: Written): Problem[] {
  if (nodesWithDataDisks(facts, chosen).length > 0) return [];
  if (facts.clusterApi) {
    const hint = "select the disks with `by: path` and `filter`";
    return [{ path: "disks", message: "is required in a downstream cluster", hint }];
  }
  const list = "list the disks for Ceph, as in `disks: { by: node, devices: { <node>: [/dev/disk/by-id/<disk>] } }`";
  if (!facts.nodes.some((node) => node.vm && (chosen.onControlPlanes || !isReserved(facts, node)))) {
    const hint = `${list}; to find their links, see docs/volumes.md#select-a-disk`;
    return [{ path: "disks", message: "is required on bare metal", hint }];
  }
  const hint = `set dataDisksGiB for the workers, or ${list}`;
  return [{ path: "disks", message: "is required, because no VM that can run Ceph has a data disk", hint }];
}

/**
 * Checks the node names and the replica counts, because Rook ignores unknown nodes, and Ceph waits indefinitely if it
 * has too few nodes for the replicas.
 */
function check(facts: ClusterFacts, { disks, blockPools, fileSystem: shared }: Settings): Problem[] {
  const named = disks.by === "node" ? Object.keys(disks.devices) : undefined;
  const names = facts.nodes.map(({ name }) => name);
  const places = nodesWithDisks(facts, disks);
  const smaller = {
    purpose: "fit the Ceph pools to the nodes",
    set: { blockPools: blockPools.map((pool) => ({ ...pool, copies: Math.min(pool.copies, places) })) },
    note: places === 1 ? "a pool then loses its data with a single disk" : "Ceph then keeps fewer copies of your data",
  };
  const edits = places > 0 ? [smaller] : [];
  const tooManyCopies = blockPools.flatMap(({ copies }, index): Problem[] => {
    if (copies <= places) return [];
    const message = "exceeds the number of nodes with disks";
    return [{ path: `blockPools[${index}].copies`, value: copies, message, allowed: `1 to ${places}`, edits }];
  });
  const message = "stores three replicas, each on a different node";
  return [
    ...(named ?? []).flatMap((name) => unknownName(`disks.devices.${name}`, name, "node", names)),
    ...tooManyCopies,
    ...classProblems("blockPools", blockPools),
    ...blockPools.flatMap(({ name }, index): Problem[] => {
      if (!shared || !fileSystemNames.includes(name)) return [];
      const message = "is a name that the file system uses";
      return [{ path: `blockPools[${index}].name`, value: name, message, allowed: "another name" }];
    }),
    ...(shared && places < 3 ? [{ path: "fileSystem", value: true, message, allowed: "false" }] : []),
  ];
}

function unusedDiskWarnings(facts: ClusterFacts, { disks, onControlPlanes }: Settings): string[] {
  const unused = namedNodes(facts, disks).flatMap((node) => (isReserved(facts, node) ? node.name : []));
  if (onControlPlanes || unused.length === 0) return [];
  return [
    `by default, Ceph does not start on ${unused.join(", ")}, because the control plane nodes only run system pods; to use their disks, set ${describeSetting("settings.onControlPlanes", true)}`,
  ];
}

function namedNodes({ nodes }: ClusterFacts, disks: Settings["disks"]): NodePlan[] {
  return nodes.filter(({ name }) => disks.by === "node" && name in disks.devices);
}

/** Returns whether a node has the taint of control planes. */
function isReserved(facts: ClusterFacts, node: NodePlan): boolean {
  return !acceptsPods(facts, { ...node, settings: {} });
}

function layout(values: Values): StorageLayout {
  const spec: CephCluster["spec"] = Object(values.cephClusterSpec);
  const pools = listAt<Values>(values, "cephBlockPools").flatMap((pool): [string, number][] => {
    const size = valueAt(pool, ["spec", "replicated", "size"]);
    const isSpread = typeof size === "number" && valueAt(pool, ["spec", "failureDomain"]) !== "osd";
    return isSpread ? [[cephSubjects.pool(String(pool.name)), size]] : [];
  });
  const monitors = spec?.mon?.allowMultiplePerNode ? 1 : (spec?.mon?.count ?? 3);
  const copies = spec?.external?.enable ? {} : { [cephSubjects.monitors]: monitors, ...Object.fromEntries(pools) };
  return { driver: cephDriver, tolerations: cephTolerations(spec), copies };
}

function nodesWithDisks(facts: ClusterFacts, disks: Settings["disks"]): number {
  return disks.by === "node" ? Object.keys(disks.devices).length : nodesForPods(facts);
}

/**
 * Disables the health warnings that a fully working Ceph cluster would always have. They raise an alert, and Argo CD
 * counts them as a failure.
 */
function withoutLastingWarnings(facts: ClusterFacts, { disks, blockPools }: Settings): Values {
  const places = Math.max(1, nodesWithDisks(facts, disks));
  const global = {
    // Always set both options, because Ceph keeps an option that is no longer among the values. Ceph's built-in pool
    // `.mgr` gets the default size.
    osd_pool_default_size: String(Math.min(places, 3)),
    mon_warn_on_pool_no_redundancy: String(places > 1 && !blockPools.some(({ copies }) => copies === 1)),
  };
  const muted = keyTypeWarnings.map((code) => [code, { policy: "mute" }]);
  const version = chartVersionOf("rook-ceph-cluster", chart, facts);
  const canMute = [">=1.19.10 <1.20", ">=1.20.2"].some((range) => inRange(version, range));
  return {
    ...(canMute && { healthCheck: { muteHealthWarning: Object.fromEntries(muted) } }),
    cephConfig: { global },
  };
}

/**
 * Returns the spec of the CephCluster. It omits disruption budgets, priorities and requests, because the chart sets
 * them, and Rook adjusts the budgets to the state of the data.
 */
function clusterSpec(facts: ClusterFacts, { disks, encrypted, onControlPlanes }: Settings): Values {
  // Daemons run on the named nodes regardless of the taints in their settings.
  const named = namedNodes(facts, disks);
  const used = named.filter((node) => onControlPlanes || !isReserved(facts, node));
  const ofRole = used.some((node) => isReserved(facts, node)) ? [controlPlaneToleration] : [];
  const tolerations = [...tolerationsOf(named), ...ofRole];
  const places = facts.nodes.filter((node) => used.includes(node) || acceptsPods(facts, node)).length;
  const { podSubnets } = facts.addresses;
  return {
    // Three monitors keep a majority if one fails, which needs three nodes.
    mon: { count: places >= 3 ? 3 : 1, allowMultiplePerNode: false },
    mgr: { count: Math.min(2, places), allowMultiplePerNode: false },
    ...(tolerations.length > 0 ? { placement: { all: { tolerations } } } : {}),
    // Daemons listen only on the nodes' first address family.
    network: { ipFamily: podSubnets[0]?.includes(":") ? "IPv6" : "IPv4" },
    storage: {
      ...(disks.by === "path"
        ? { useAllNodes: true, useAllDevices: false, devicePathFilter: disks.filter }
        : {
            useAllNodes: false,
            useAllDevices: false,
            nodes: Object.entries(disks.devices)
              .sort(([a], [b]) => (a < b ? -1 : 1))
              .map(([name, devices]) => ({ name, devices: devices.map((device) => ({ name: device })) })),
          }),
      ...(encrypted ? { config: { encryptedDevice: "true" } } : {}),
    },
  };
}

/** Secrets that Rook creates for the CSI plugin, for one type of volume. */
function csiSecrets(kind: "rbd" | "cephfs"): Values {
  const roles = {
    provisioner: "provisioner",
    "controller-expand": "provisioner",
    ...(kind === "rbd" ? { "controller-publish": "provisioner" } : {}),
    "node-stage": "node",
  };
  return Object.fromEntries(
    Object.entries(roles).flatMap(([use, role]) => [
      [`csi.storage.k8s.io/${use}-secret-name`, `rook-csi-${kind}-${role}`],
      [`csi.storage.k8s.io/${use}-secret-namespace`, namespace],
    ]),
  );
}

function blockPool({ name, copies, default: isDefault, reclaimPolicy }: Settings["blockPools"][number]): Values {
  return {
    name,
    spec: { failureDomain: "host", replicated: { size: copies, requireSafeReplicaSize: copies > 1 } },
    storageClass: {
      enabled: true,
      name,
      isDefault,
      reclaimPolicy,
      allowVolumeExpansion: true,
      volumeBindingMode: "Immediate",
      parameters: {
        imageFormat: "2",
        imageFeatures: "layering",
        ...csiSecrets("rbd"),
        "csi.storage.k8s.io/fstype": "ext4",
      },
    },
  };
}

/** Names of the file system's storage class and pools. */
const fileSystemNames = ["ceph-filesystem", "ceph-filesystem-metadata", "ceph-filesystem-data0"];

const fileSystem: Values = {
  name: "ceph-filesystem",
  spec: {
    metadataPool: { replicated: { size: 3 } },
    dataPools: [{ name: "data0", failureDomain: "host", replicated: { size: 3 } }],
    metadataServer: {
      activeCount: 1,
      activeStandby: true,
      priorityClassName: "system-cluster-critical",
      resources: { requests: { cpu: "500m", memory: "1Gi" }, limits: { memory: "4Gi" } },
    },
  },
  storageClass: {
    enabled: true,
    name: "ceph-filesystem",
    pool: "data0",
    isDefault: false,
    reclaimPolicy: "Delete",
    allowVolumeExpansion: true,
    volumeBindingMode: "Immediate",
    parameters: csiSecrets("cephfs"),
  },
};
