import { z } from "zod";
import { type ClusterFacts, chartVersionFor, defineAddon, type NodePlan, type Values } from "../addons/addon.ts";
import { fixedFolder, nodeFolder, nodeFolderPath, storageClass } from "../addons/common-needs.ts";
import { missingExtensions } from "../addons/extensions.ts";
import { replicaCheck, settingsCheck, usualSettings } from "../addons/longhorn-checks.ts";
import { localityCheck } from "../addons/longhorn-locality.ts";
import { daemonNodes, dataCopiesOf, replicasOf, tolerationsOf } from "../addons/placement.ts";
import { reclaimPolicyCheck } from "../addons/reclaim-policy.ts";
import { valueAt } from "../config/schema-tree.ts";
import { nodesForPods } from "../model/scheduling.ts";
import { listAt } from "../talos/config/patches/stack-patches.ts";

const drivers = ["driver.longhorn.io"];
const pathValue = ["defaultSettings", "defaultDataPath"];

const settings = z.strictObject({
  /**
   * Folder on every node for the volumes' data. User volumes of the nodes are mounted at `/var/mnt/<name>`; the default
   * folder is on the system disk. @default /var/lib/longhorn
   */
  dataPath: nodeFolderPath.default("/var/lib/longhorn"),
  /**
   * Replicas of each new volume, on different nodes. @default 3, or the number of nodes that accept pods if there are fewer
   */
  copies: z.number().int().min(1).max(20).optional(),
  /** Makes `longhorn` the default storage class. @default true */
  defaultClass: z.boolean().default(true),
  /** Reclaim policy for volumes whose PVC is deleted. `Retain` also applies to existing volumes. @default Delete */
  reclaimPolicy: z.enum(["Delete", "Retain"]).default("Delete"),
});

/**
 * Returns the nodes that run longhorn-manager. The tolerations and the selector under `longhornManager` in the chart
 * values replace those under `global`. Source: chart/templates/daemonset-sa.yaml.
 */
function managerNodes(facts: ClusterFacts, values: Values = {}): NodePlan[] {
  const chosen = (key: string): unknown => {
    const own = valueAt(values, ["longhornManager", key]);
    return Object.keys(own ?? {}).length > 0 ? own : valueAt(values, ["global", key]);
  };
  const tolerations = chosen("tolerations");
  const selector = (chosen("nodeSelector") ?? {}) as Values;
  return daemonNodes(facts, Array.isArray(tolerations) ? tolerations : tolerationsOf(facts.nodes), selector);
}

/**
 * Returns whether Longhorn creates its default disk on a node.
 * Source: github.com/longhorn/website, advanced-resources/default-disk-and-node-config.md.
 */
function hasDefaultDisk({ settings: { labels } }: NodePlan, values: Values): boolean {
  const needsLabel = String(valueAt(values, ["defaultSettings", "createDefaultDiskLabeledNodes"])) === "true";
  return !needsLabel || labels?.["node.longhorn.io/create-default-disk"] === "true";
}

export default defineAddon({
  description: "replicated volumes on the nodes' own disks",
  tested: "process",
  sources: [
    "https://github.com/longhorn/longhorn, v1.12.1: chart/values.yaml, chart/Chart.yaml: Kubernetes 1.25 and newer, chart/templates/crds.yaml",
    "https://github.com/longhorn/website, content/docs/1.12.1/important-notes/_index.md: two address families where all nodes have the same one first",
    "https://github.com/longhorn/website, content/docs/1.12.1/advanced-resources/os-distro-specific/talos-linux-support.md: extensions, mounts, privileged namespace",
    "https://github.com/longhorn/website, content/docs/1.12.1/references/settings.md: node drain policy",
  ],
  // Versions up to 1.11 do not support dual-stack clusters.
  chart: {
    repository: "https://charts.longhorn.io",
    name: "longhorn",
    version: chartVersionFor("kubernetes", { "1.31": "1.12.2", "1.34": "1.13.1" }),
  },
  kubernetes: { "1.12": { from: "1.25" }, "1.13": { from: "1.34" } },
  // longhorn-manager refuses to start after a downgrade or a skipped minor version.
  // Source: longhorn/longhorn-manager, upgrade/util/util.go.
  upgradePath: { up: "minor", down: "none" },
  // The manager mounts and formats disks of the host.
  namespace: { name: "longhorn-system", podSecurity: "privileged" },
  settings,
  // Longhorn manages its own priorities and disruption budgets: a budget protects the last replica of a volume.
  values: (facts, { dataPath, copies, defaultClass, reclaimPolicy }) => {
    const replicas = dataCopiesOf(facts, copies);
    // Whether a node with the last replica of a volume may be drained. In a downstream cluster, only an explicit
    // `copies: 1` allows that, because Cluster API deletes the disk of a drained node.
    const drainsLastReplica = facts.clusterApi ? copies === 1 : nodesForPods(facts) === 1 || replicas === 1;
    // Volumes are also mounted on nodes with taints.
    const tolerations = tolerationsOf(facts.nodes);
    return {
      ...(tolerations.length > 0 ? { global: { tolerations } } : {}),
      persistence: { defaultClass, defaultClassReplicaCount: replicas, reclaimPolicy },
      defaultSettings: {
        // Always set these defaults, because Longhorn keeps a setting that is no longer among the values.
        ...usualSettings,
        defaultDataPath: dataPath,
        defaultReplicaCount: replicas,
        // By default, a node with the last replica of a volume cannot be drained, and with a single node or replica
        // every replica is the last.
        ...(drainsLastReplica ? { nodeDrainPolicy: "allow-if-replica-is-stopped" } : {}),
        // By default, every node has a disruption budget, so the autoscaler cannot delete any node. With this setting,
        // only the nodes whose drain Longhorn would block have one. Source: longhorn-manager,
        // instance_manager_controller.go.
        ...(facts.hasAutoscaler ? { kubernetesClusterAutoscalerEnabled: true } : {}),
        // For the pods that the manager creates.
        ...(tolerations.length > 0
          ? { taintToleration: tolerations.map(({ key, effect }) => `${key}:${effect}`).join(";") }
          : {}),
        // By default, volumes keep their Longhorn engine after an upgrade. With this setting, detached and healthy
        // volumes get the new engine.
        concurrentAutomaticEngineUpgradePerNodeLimit: 1,
        // Disables the check for new versions, because the version is pinned.
        upgradeChecker: false,
        allowCollectingLonghornUsageMetrics: false,
      },
      // Argo CD renders the chart itself, and would run this job before its service account exists. The manager also
      // checks the version when it starts.
      preUpgradeChecker: { jobEnabled: false },
      longhornManager: { resources: { requests: { cpu: "100m", memory: "256Mi" } } },
      longhornUI: { replicas: replicasOf(facts) },
      csi: { kubeletRootDir: "/var/lib/kubelet" },
    };
  },
  needs: (facts, _, values) =>
    missingExtensions(
      facts,
      [["siderolabs/iscsi-tools"], ["siderolabs/util-linux-tools"]],
      managerNodes(facts, values),
    ),
  runsOn: managerNodes,
  dataFolder: { value: pathValue, setting: "dataPath", isUsedOn: hasDefaultDisk },
  after: ["dns", "crd:snapshot.storage.k8s.io"],
  provides: (_, { defaultClass }) => [...storageClass("longhorn", defaultClass), "crd:longhorn.io"],
  providesWith: { "default-storage-class": "defaultClass" },
  volumeDrivers: drivers,
  reclaimPolicies,
  remaining: [reclaimPolicyCheck(drivers, reclaimPolicies), replicaCheck, localityCheck, settingsCheck],
  layout: (values) => ({
    driver: "driver.longhorn.io",
    tolerations: [
      ...listAt<Values>(values, "global.tolerations"),
      ...listAt<Values>(values, "longhornManager.tolerations"),
    ],
    copies: { "new volumes": Number(valueAt(values, ["persistence", "defaultClassReplicaCount"]) ?? 3) },
  }),
  fixedSettings: { dataPath: { value: pathValue, reason: fixedFolder } },
  definitions: {
    "longhorn.io/v1beta2": {
      namespaced: `BackingImage BackingImageDataSource BackingImageManager Backup BackupBackingImage BackupTarget
        BackupVolume Engine EngineFrontend EngineImage InstanceManager Node Orphan RecurringJob Replica Setting Shard
        ShardGroup ShareManager Snapshot SupportBundle SystemBackup SystemRestore Volume VolumeAttachment`.split(/\s+/),
    },
  },
  workloads: () => [
    { kind: "DaemonSet", name: "longhorn-manager" },
    { kind: "Deployment", name: "longhorn-driver-deployer" },
    { kind: "Deployment", name: "longhorn-ui" },
  ],
  machine: (_, { dataPath }) => [nodeFolder(dataPath, "longhorn stores volumes there, and the kubelet mounts them")],
  timeoutSeconds: 900,
});

/**
 * Returns the reclaim policy of the class `longhorn`. Longhorn itself recreates that class when these values change.
 */
function reclaimPolicies(values: Values): Record<string, unknown> {
  const policy = valueAt(values, ["persistence", "reclaimPolicy"]);
  return policy === undefined ? {} : { longhorn: policy };
}
