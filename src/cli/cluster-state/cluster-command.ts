import type { KubeconfigText } from "../../model/kubeconfig.ts";
import type { Api, Authority } from "../../operations/certificates/rotation-record.ts";
import type { Management } from "../../operations/managed/downstream-cluster.ts";
import type { BackupOptions } from "../../operations/snapshots/backup-options.ts";
import type { ClusterIdentity } from "../../operations/snapshots/identity.ts";
import type { DownstreamName } from "../project/downstream-names.ts";
import type { ClusterState } from "./cluster-state.ts";

export interface FoundDownstream extends DownstreamName {
  management: Management;
}

/** Inputs of a command that acts on a cluster and its snapshots. */
export interface ClusterCommand extends BackupOptions {
  /** For a downstream cluster, that of its management cluster. */
  clusterState: ClusterState;
  /** @default it is the cluster of a stack */
  downstream?: FoundDownstream;
  /** Folder with the cluster's credentials. */
  files: string;
  /** Second folder that can contain snapshots of the lab. @default `folder` */
  earlierFolder?: string;
  /** Reads the cluster's identity from the state or the management cluster, without contacting a node. */
  identity: () => Promise<ClusterIdentity>;
  authority: (api: Api) => Promise<Authority>;
  kubeconfig: () => Promise<KubeconfigText | undefined>;
}
