import { z } from "zod";
import { type ClusterView, defineAddon, type Finding, keptAnnotations } from "../addons/addon.ts";
import { canMoveReplicas, replicaSettings, replicasOf, spreadOverNodes } from "../addons/placement.ts";
import { objectName } from "../config/values.ts";

const snapshotClass = z.strictObject({
  /** Name of the class, for PVCs and backups. */
  name: objectName,
  /** CSI driver that creates the snapshots: `rook-ceph.rbd.csi.ceph.com`. */
  driver: z.string().min(1),
  /** Marks the class as the default. @default false */
  default: z.boolean().default(false),
  /** Deletion policy for the data of deleted snapshots. @default Delete */
  deletionPolicy: z.enum(["Delete", "Retain"]).default("Delete"),
  /** Parameters of the driver. @default none */
  parameters: z.record(z.string(), z.string()).optional(),
});

const settings = replicaSettings.extend({
  /** Snapshot classes. @default none */
  classes: z.array(snapshotClass).default([]),
});

export default defineAddon({
  description: "volume snapshots: definitions and the controller that all CSI drivers share",
  tested: "pods",
  sources: [
    "https://github.com/piraeusdatastore/helm-charts, snapshot-controller-5.2.0: charts/snapshot-controller/values.yaml, templates/; the project itself has no chart",
    "https://github.com/piraeusdatastore/helm-charts, snapshot-controller-5.2.0: Chart.yaml: Kubernetes 1.25 and newer, controller v8.6.0",
  ],
  chart: { repository: "https://piraeus.io/helm-charts", name: "snapshot-controller", version: "5.4.1" },
  namespace: { name: "kube-system" },
  movable: true,
  settings,
  values: (facts, { replicas }) => ({
    controller: {
      replicaCount: replicasOf(facts, replicas),
      args: { leaderElection: true },
      podSecurityContext: { seccompProfile: { type: "RuntimeDefault" } },
      securityContext: { allowPrivilegeEscalation: false },
      resources: { requests: { cpu: "10m", memory: "32Mi" }, limits: { memory: "128Mi" } },
      priorityClassName: "system-cluster-critical",
      pdb: canMoveReplicas(facts, replicasOf(facts, replicas)) ? { maxUnavailable: 1 } : {},
      topologySpreadConstraints: spreadOverNodes({ "app.kubernetes.io/name": "snapshot-controller" }),
    },
    // The webhook only converts group snapshots of old versions, which a new cluster does not have.
    webhook: { enabled: false },
    // The classes are separate objects, because Helm cannot install them in the same release as their CRD.
    volumeSnapshotClasses: [],
  }),
  objects: (_, { classes }) =>
    classes.map(({ name, default: isDefault, ...entry }) => ({
      apiVersion: "snapshot.storage.k8s.io/v1",
      kind: "VolumeSnapshotClass",
      metadata: {
        name,
        annotations: {
          // Existing clusters can have these classes from the chart. Without the annotations, Argo CD, Flux or Sveltos
          // would delete them after Pulumi has adopted them.
          ...keptAnnotations,
          "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
          ...(isDefault ? { "snapshot.storage.kubernetes.io/is-default-class": "true" } : {}),
        },
      },
      ...entry,
    })),
  remaining: [deletionPolicyCheck],
  after: [],
  provides: () => ["crd:snapshot.storage.k8s.io"],
  definitions: {
    "snapshot.storage.k8s.io/v1": {
      namespaced: ["VolumeSnapshot"],
      clusterWide: ["VolumeSnapshotClass", "VolumeSnapshotContent"],
    },
  },
  dataTypes: ["volumesnapshots.snapshot.storage.k8s.io"],
});

interface SnapshotContent {
  metadata: { name: string; deletionTimestamp?: string };
  spec: {
    deletionPolicy: string;
    volumeSnapshotClassName?: string;
    volumeSnapshotRef: { name: string; namespace: string };
  };
}

/**
 * Reports snapshots with the policy Delete whose class now has Retain. A snapshot gets the deletion policy of its class
 * when it is taken.
 * Source: kubernetes.io/docs/concepts/storage/volume-snapshot-classes.
 */
async function deletionPolicyCheck({ list, kubectl }: ClusterView): Promise<Finding[]> {
  const type = "volumesnapshotcontents.snapshot.storage.k8s.io";
  const classes = await list<{ metadata: { name: string }; deletionPolicy: string }>(
    "volumesnapshotclasses.snapshot.storage.k8s.io",
  );
  const retained = classes.flatMap(({ metadata, deletionPolicy }) =>
    deletionPolicy === "Retain" ? metadata.name : [],
  );
  if (retained.length === 0) return [];
  const patch = JSON.stringify({ spec: { deletionPolicy: "Retain" } });
  return (await list<SnapshotContent>(type)).flatMap(({ metadata, spec }): Finding | [] => {
    const { deletionPolicy, volumeSnapshotClassName: name = "", volumeSnapshotRef: snapshot } = spec;
    if (deletionPolicy !== "Delete" || !retained.includes(name) || metadata.deletionTimestamp) return [];
    return {
      kind: "reclaim-policy",
      subject: `VolumeSnapshot ${snapshot.namespace}/${snapshot.name}`,
      name: metadata.name,
      reason: `the existing snapshot has the deletion policy Delete, although its class ${name} has Retain`,
      next: (names) => `run \`${kubectl} patch ${type} ${names.join(" ")} --type merge --patch '${patch}'\``,
    };
  });
}
