import type { RunningCluster } from "../clients/cluster-description.ts";
import type { Kubectl } from "../clients/kubectl.ts";
import type { Store } from "./store.ts";

/** A running cluster, and the places of its etcd snapshots. */
export interface BackupOptions {
  cluster: RunningCluster;
  /** Folder for snapshots on this machine. */
  folder: string;
  /** @default none */
  store?: Store;
  /** Whether the cluster has the add-on talos-backup. @default false */
  hasJob?: boolean;
  /** The job of a downstream cluster, in its management cluster. @default the job runs in the cluster itself */
  job?: { name?: string; kubectl: Kubectl };
  log: (message: string) => void;
}
