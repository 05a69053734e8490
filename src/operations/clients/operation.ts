/** The base class and the common options of operations that act on a running cluster. */
import type { HealthCheck } from "../../config/health-check.ts";
import type { WarningLog } from "../../model/effects.ts";
import type { RunningCluster } from "./cluster-description.ts";
import { LiveCluster } from "./live-cluster.ts";
import type { Progress } from "./progress.ts";

export interface RecoveryOptions {
  /** Health checks that the user has configured. @default none */
  healthChecks?: readonly HealthCheck[];
  /** Whether Ceph clusters of Rook and volumes of Longhorn are checked. @default false */
  storageChecks?: boolean;
}

export interface OperationOptions extends RecoveryOptions {
  cluster: RunningCluster;
  machineConfiguration: (node: string) => Promise<string>;
  healthTimeoutSeconds: number;
  drainTimeoutSeconds: number;
  /** Disruption budgets whose pods a drain can delete. @default none */
  overrideBudgets?: readonly string[];
  /** If true, a node is only changed while all others are ready, and only removed if it can be drained. */
  requireReady: boolean;
  log: WarningLog;
  /** Reports a drain, a reboot or a deletion before it happens, in a run without a preview. @default not reported */
  announce?: (step: string) => void;
  /** Keeps other runs from changing nodes. */
  lock: { hold: () => Promise<void> };
  /** Receives messages about the current activity or wait. @default not reported */
  progress?: Progress;
}

/** For a downstream cluster, which has no lock: no other command changes its nodes. */
export const withoutLock: OperationOptions["lock"] = { hold: async () => {} };

export class Operation<Options extends { cluster: RunningCluster }> {
  protected readonly options: Options;
  protected readonly live: LiveCluster;

  constructor(options: Options, live: LiveCluster = new LiveCluster(options.cluster)) {
    this.options = options;
    this.live = live;
  }
}
