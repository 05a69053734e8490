/** Types of the custom resources that several parts of Orrery read, with the fields that they need. */
import type { NamespacedObject, ObjectCondition } from "./objects.ts";

/** An Application of Argo CD. */
export type ApplicationObject = NamespacedObject & {
  spec?: { source?: { path?: string } };
  operation?: object;
  status?: {
    conditions?: { type: string; message: string }[];
    health?: { status?: string };
    operationState?: { phase: string; message?: string; finishedAt?: string; retryCount?: number };
    reconciledAt?: string;
    sync?: { status?: string; comparedTo?: { source?: object } };
  };
};

/** A cluster of Rook. Source: github.com/rook/rook, pkg/apis/ceph.rook.io/v1/types.go. */
export type CephCluster = NamespacedObject & {
  spec?: {
    external?: { enable?: boolean };
    cleanupPolicy?: { confirmation?: string };
    dataDirHostPath?: string;
    mon?: { count?: number; allowMultiplePerNode?: boolean };
    placement?: Record<string, { tolerations?: { key?: string }[] } | null>;
    healthCheck?: { daemonHealth?: { status?: { disabled?: boolean; interval?: string } } };
  };
  status?: {
    message?: string;
    conditions?: ObjectCondition[];
    ceph?: { health?: string; lastChecked?: string; details?: Record<string, { message?: string; severity?: string }> };
  };
};

/** A Machine of Cluster API. */
export type MachineObject = NamespacedObject & {
  spec: {
    clusterName: string;
    version?: string;
    infrastructureRef?: { kind: string; name?: string };
    bootstrap?: { configRef?: { name: string } };
  };
  status?: {
    phase?: string;
    conditions?: ObjectCondition[];
    nodeRef?: { name: string };
    addresses?: { type: string; address: string }[];
  };
};

/** A Backup of CloudNativePG. */
export type BackupObject = NamespacedObject & {
  spec: { cluster: { name: string } };
  status?: { phase?: string; error?: string; backupId?: string; stoppedAt?: string };
};

/** Full resource types of Cluster API, because other API groups also have machines and clusters. */
export const resourceTypes = {
  cluster: "clusters.cluster.x-k8s.io",
  machine: "machines.cluster.x-k8s.io",
  controlPlane: "taloscontrolplanes.controlplane.cluster.x-k8s.io",
  deployment: "machinedeployments.cluster.x-k8s.io",
  set: "machinesets.cluster.x-k8s.io",
} as const;

/** Resource types of the objects with which Argo CD, Flux and Sveltos install a chart. */
export const engineTypes = {
  argocd: "applications.argoproj.io",
  flux: "helmreleases.helm.toolkit.fluxcd.io",
  sveltos: "clusterprofiles.config.projectsveltos.io",
} as const;
