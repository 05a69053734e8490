/** The custom resources that several subjects read, with the fields that they need. */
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
