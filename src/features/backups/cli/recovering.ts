import type { ClusterState } from "../../../cli/cluster-state/cluster-state.ts";
import type { ClusterCommand } from "../../../cli/context/with-cluster.ts";
import type { EngineStack } from "../../../cli/engine/engine.ts";
import type { StackRun } from "../../../cli/run/stack-run.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { featureParts } from "../../../features.ts";
import type { Observation } from "../../../model/observation.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import type { Inventory } from "../../../proxmox/vms/vm-inventory.ts";
import type { RestoreOptions } from "../operations/restore/restore.ts";
import type { Session } from "./recover/session.ts";
import type { DataReport } from "./recovery-file/records.ts";

/** The steps of other features in `restore` and `recover`, in the order of a recovery. */
export interface Recovering {
  /** Finds what is left of the clusters that a cluster without a quorum has managed. */
  remains?(state: ClusterState, config: ClusterConfig | undefined, list: ListVms): Promise<ManagedRemains>;
  /** Names the clusters that a running cluster manages, before it is deleted for new keys. */
  managedClusters?(state: ClusterState, kubeconfig: string): Promise<string[]>;
  /** Restores etcd in place of the usual steps; undefined if they suffice for this cluster. */
  restoreEtcd?(
    found: ClusterCommand,
    options: EtcdRestore,
    checkSnapshot: () => Promise<void>,
  ): Promise<RestoredEtcd | undefined>;
  /** Throws if the stack must not be deployed yet, although its etcd is back from a snapshot. */
  beforeDeploy?(session: Session, stack: string): Promise<void>;
  /** Finishes the last deployment of a recovery, and can deploy again. */
  afterDeploy?(run: StackRun, stack: EngineStack, plan: ClusterPlan, deploy: Deploy): Promise<void>;
  /** Lists what has not come back with an etcd snapshot. */
  missing?(session: Session, stack: string): Promise<DataReport["missing"]>;
}

type ListVms = () => Promise<Observation<Inventory>>;

type Deploy = (stack: EngineStack) => Promise<void>;

export type EtcdRestore = Omit<RestoreOptions, "prepare">;

export interface RestoredEtcd {
  continued?: string;
  /** Managed clusters whose machines do not match their VMs. @default none */
  paused?: string[];
}

export interface ManagedRemains {
  /** Whether VMs of its downstream clusters exist, which an empty cluster would create a second time. @default false */
  hasDownstreamVms?: boolean;
  /** Those of them that do not run. A restored Cluster API would delete the workers. @default none */
  stoppedDownstreamVms?: string[];
  /** Why further ones can exist. @default all are known */
  downstreamDoubt?: string;
}

export function recovering(): readonly Recovering[] {
  return featureParts("recovering");
}
