import type { ClusterConfig, SharedConfig } from "../../config/index.ts";
import { featureParts } from "../../features.ts";
import type { KubeconfigPath, KubeconfigText } from "../../model/kubeconfig.ts";
import type { Store } from "../../operations/snapshots/store.ts";
import type { ClusterCommand } from "../cluster-state/cluster-command.ts";
import type { StackRecords } from "../conditions/stack-records.ts";
import type { DownstreamName } from "../project/downstream-names.ts";

interface ManagedCredentials {
  found: {
    name: string;
    kubeconfig: KubeconfigText;
    talosconfig: string | undefined;
    oidc?: ClusterConfig["machine"]["oidc"];
  }[];
  problems: string[];
}

/** A feature's steps when a command opens a stack, a cluster or its snapshots. */
export interface Context extends StackRecords {
  /** Returns the store of a cluster's snapshots, with other credentials if the stored ones must not be used. */
  amendStore?(store: Store | undefined, shared?: SharedConfig, config?: ClusterConfig): Store | undefined;
  /** Opens a cluster through its management cluster; undefined if it is not deployed. */
  openManaged?(parent: ClusterCommand, name: DownstreamName, action?: string): Promise<ClusterCommand | undefined>;
  /** Reads the credentials of all clusters that a stack's cluster manages, and returns its failures as problems. */
  managedCredentials?(stack: string, config: ClusterConfig, kubeconfig: KubeconfigPath): Promise<ManagedCredentials>;
}

export function contextOfFeatures(): readonly Context[] {
  return featureParts("context");
}
