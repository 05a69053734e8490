import type { Checkout } from "../../model/checkout.ts";
import type { RecoveryStatus } from "../../model/reported-status.ts";
import type { Condition } from "../../operations/conditions/conditions.ts";
import { type Plan, reported } from "../../program/summary/plan.ts";
import { countChanges } from "../../program/summary/plan-text.ts";
import type { AskedBackend } from "../backend/missing-stack.ts";
import type { Verb } from "../command-line/arguments.ts";
import type { ClusterDetails } from "./cluster-details.ts";
import type { DataCenter } from "./data-center.ts";
import type { Failure } from "./failure.ts";
import type { Health } from "./health.ts";
import type { ClusterSummary, SharedSummary } from "./stack-summary.ts";

export { reported };

export interface StackOutcome extends Plan {
  result: "changed" | "unchanged" | "planned" | "destroyed" | "shown" | "absent" | "failed" | "skipped";
  seconds: number;
  /** Whether the engine did not run, because nothing has changed since the last `up`. @default false */
  upToDate?: true;
  /** Whether a program defines the cluster instead of its stack file. @default false */
  definedByProgram?: true;
  /** Version of Orrery and commit of the last `up`; only in a status. @default not recorded */
  deployedFrom?: Checkout;
  /** Only for `status`: its warnings about vulnerabilities. Absent if there are none. */
  knownFaults?: string[];
  unchangedResources: number;
  /** Existing resources that were adopted, because a run was interrupted or the response to their creation was lost. */
  adopted: string[];
  /** Interrupted operations that will be repeated. */
  cleared: string[];
  /** Resources that were removed from the state, or will be in a preview, because only Git manages them now. */
  leftToGit: string[];
  /** Deleted and edited objects of charts that `up --refresh` restores. Absent if there are none. */
  restores?: string[];
  /** Commits of `up --push`, and the files that differ from the stack file. Absent if no repository was read. */
  git?: { repository: string; pushed: { commit: string; files: string[] }[]; outdated: string[] };
  /**
   * Ongoing operations, such as a shutdown or a host's maintenance. Absent if there are none, and in runs of the engine
   * that did not need to read them.
   */
  conditions?: Condition[];
  /** Only in the status of a deployed cluster. */
  health?: Health;
  failure?: Failure;
  skipped?: string;
  summary?: ClusterSummary | SharedSummary;
  /** Only for clusters in `status --json`. */
  details?: ClusterDetails;
  /** Only for `shared` in `status --json`. */
  dataCenter?: DataCenter;
}

/** Result of a run; `--json` prints it. */
export interface RunOutcome {
  verb: Verb;
  lab: boolean;
  /** Folder of the stack files, as specified. @default the project's own */
  folder?: string;
  /** True if `shared` was left unchanged. @default false */
  only?: true;
  ok: boolean;
  seconds: number;
  stacks: StackOutcome[];
  /** Folder of the state, if the project contains it. */
  state?: string;
  /** Backend in which the stacks were searched. Only if one is not deployed, and not in the lab. */
  backend?: AskedBackend;
  /** Only in the status of a deployed cluster. */
  recoveryFile?: RecoveryStatus;
}

export function emptyOutcome(stack: string): StackOutcome {
  return {
    stack,
    result: "unchanged",
    seconds: 0,
    changes: [],
    unchangedResources: 0,
    warnings: [],
    adopted: [],
    cleared: [],
    leftToGit: [],
    moves: [],
  };
}

/** Summarizes the changes of a stack. Without any, only its outputs have changed. */
export function describeChanges({ changes, leftToGit, result, restores = [], git }: StackOutcome): string {
  const counts = changes.length + leftToGit.length > 0 ? [countChanges(changes, result === "planned")] : [];
  if (restores.length > 0) counts.push(`${restores.length} ${result === "planned" ? "to restore" : "restored"}`);
  if (git?.pushed.length) counts.push(`${new Set(git.pushed.flatMap(({ files }) => files)).size} pushed`);
  if (result === "planned" && git?.outdated.length) counts.push(`${git.outdated.length} to push`);
  return counts.join(", ") || "new outputs";
}
