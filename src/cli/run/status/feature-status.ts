import { featureParts } from "../../../features.ts";
import type { Deployed } from "../../../model/facts.ts";
import type { KubeconfigPath } from "../../../model/kubeconfig.ts";
import type { Authority } from "../../../operations/certificates/rotation-record.ts";
import type { SharedAnswers } from "../../../operations/clients/shared-answers.ts";
import type { Management } from "../../../operations/managed/downstream-cluster.ts";
import type { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import type { Cause } from "../../../operations/observed/platform/types.ts";
import type { Store } from "../../../operations/snapshots/store.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import type { ClusterState } from "../../cluster-state/cluster-state.ts";
import type { Doctor } from "../../doctor/doctor.ts";
import type { EngineStack } from "../../engine/engine.ts";
import type { StatusText } from "../../summary/feature-text.ts";
import type { ClusterSummary } from "../../summary/stack-summary.ts";
import type { StackRun } from "../stack-run.ts";
import type { ChartCheck } from "./chart-check.ts";

/**
 * A feature's steps when a command reads and reports a cluster. Members without a result write to `run.outcome`: to print
 * a line, add it to `run.outcome.warnings`.
 */
export interface Status extends StatusText, Doctor {
  /** Finds lost data while `status` and `up` check the add-ons' health. It never throws. */
  losses?(run: StackRun, deployed: Deployed, cluster: Nodes, api: Pick<SharedAnswers, "kubectl">): Promise<Cause[]>;
  /** `status` calls it after it has read etcd and the add-ons. */
  afterHealth?(cluster: ExaminedCluster): Promise<void>;
  /** `status` calls it after it has checked the VMs. */
  afterMachines?(cluster: ExaminedCluster): Promise<void>;
  /** Returns a warning if files that were made from the stack file are outdated or unreadable; for `status`, `up` and `drift`. */
  compareFiles?(run: StackRun): Promise<string | undefined>;
  /** `status` calls it last, for each deployed cluster. */
  finishStatus?(cluster: ExaminedCluster): Promise<void>;

  /** Updates the feature's records after an `up`, even a skipped one, before the cluster's health is read. */
  settleUp?(run: StackRun, stack: EngineStack): Promise<void>;
  /** `up` and `recover` call it last. */
  finishUp?(run: StackRun, stack: EngineStack): Promise<void>;

  /** Starts a comparison of the charts, for `drift` and `--refresh`. `kubeconfig` reads that of the stack's cluster. */
  chartCheck?(run: StackRun, plan: ClusterPlan, kubeconfig: () => Promise<string>): ChartCheck;
  /** Returns the findings of `drift` that no refresh shows. */
  drift?(run: StackRun, clusterState: ClusterState, kubeconfig: KubeconfigPath): Promise<Findings>;
  /** Returns whether the cluster can be older than its state, which explains differences in `drift`. */
  isRestored?(stack: EngineStack): Promise<boolean>;

  /** Returns the Talos CA with which `support` reads a managed cluster's logs, and the secrets to redact in them. */
  keysOf?(management: Management, cluster: string): Promise<{ authority: Authority; secrets: string[] }>;
}

type Nodes = ReturnType<typeof clusterInState>;

export interface ExaminedCluster {
  run: StackRun;
  clusterState: ClusterState;
  summary: ClusterSummary;
  /** The bucket for its etcd snapshots; undefined if it has none. */
  store: Store | undefined;
  answers: SharedAnswers;
}

/** Entries for the lists of `Drift`, without the name of the stack. */
type Findings = Partial<Record<"drift" | "remaining" | "failures" | "unseen", string[]>>;

export function statusOfFeatures(): readonly Status[] {
  return featureParts("status");
}

/** Adds the warnings of `compareFiles` to the outcome, and returns them. */
export async function reportOutdatedFiles(run: StackRun): Promise<string[]> {
  const warnings: string[] = [];
  for (const part of statusOfFeatures()) {
    const warning = await part.compareFiles?.(run);
    if (warning) warnings.push(warning);
  }
  run.outcome.warnings.push(...warnings);
  return warnings;
}
