import type { Override } from "../../config/overrides.ts";
import type { ReleaseChanges } from "../../facts/chart-changes.ts";
import type { Checkout } from "../../facts/checkout.ts";
import type { Effect } from "../../facts/effects.ts";
import type { ReportedVerdict } from "../../facts/verdict.ts";
import type { Condition } from "../../operations/conditions/conditions.ts";
import type { Verb } from "../command-line/arguments.ts";
import type { Change, Reported } from "../progress/tracker.ts";
import type { RecoveryStatus } from "../recovery-file/status.ts";
import type { ClusterDetails } from "./cluster-details.ts";
import type { Comparison } from "./comparison.ts";
import type { DataCenter } from "./data-center.ts";
import type { Failure } from "./failure.ts";
import type { Health } from "./health.ts";
import type { Move } from "./moves.ts";
import type { ClusterSummary, SharedSummary } from "./stack-summary.ts";

/** A symbol, so that JSON omits the field. */
export const reported: unique symbol = Symbol("reported");

export interface StackOutcome {
  stack: string;
  result: "changed" | "unchanged" | "planned" | "destroyed" | "shown" | "absent" | "failed" | "skipped";
  seconds: number;
  /** Changes of the run; in a preview, planned ones. */
  changes: Change[];
  /** Changes inside new and changed charts, as planned; in a preview, and in an `up` that has succeeded. @default none */
  charts?: ReleaseChanges[];
  /** Steps of the planned upgrade; only in a preview. */
  upgrade?: string;
  /** Effects of `up` on nodes and data, and all that it refuses; only in a preview. @default none */
  effects?: Effect[];
  /** The data behind the texts of a preview. */
  [reported]?: Reported;
  /** All verdicts except "allowed"; only in a preview, and in an `up` that its plan has stopped. @default none */
  verdicts?: ReportedVerdict[];
  /** Texts of the verdicts that make `up` fail. In a failed run, they include the causes. @default none */
  refusals?: string[];
  /** Settings that weaken a guard; only in a preview and a status. @default none */
  overrides?: Override[];
  /** Versions, nodes and add-ons before and after the changes; only in a preview that has run the engine. */
  comparison?: Comparison;
  /** Whether the engine did not run, because nothing has changed since the last `up`. @default false */
  upToDate?: true;
  /** Whether a program defines the cluster instead of its stack file; only in a status. @default false */
  definedByProgram?: true;
  /** Version of Orrery and commit of the last `up`; only in a status. @default not recorded */
  deployedFrom?: Checkout;
  unchangedResources: number;
  warnings: string[];
  /** Existing resources that were adopted, because a run was interrupted or the response to their creation was lost. */
  adopted: string[];
  /** Interrupted operations that will be repeated. */
  cleared: string[];
  /** Resources that were removed from the state, or will be in a preview, because only Git manages them now. */
  leftToGit: string[];
  /** Deleted and edited objects of charts that `up --refresh` restores. Absent if there are none. */
  restores?: string[];
  /** @deprecated Use `leftToGit`. */
  readonly letGo: string[];
  moves: Move[];
  /** Commits of `up --push`, and the files that differ from the stack file. Absent if no repository was read. */
  git?: { repository: string; pushed: { commit: string; files: string[] }[]; outdated: string[] };
  /** What is going on with a cluster. Absent if nothing is, and in runs of the engine that did not have to ask. */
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
export interface FleetOutcome {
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
    get letGo() {
      return this.leftToGit;
    },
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

/** Summarizes changes: `3 created, 1 updated`. */
export function countChanges(changes: Change[], future = false): string {
  const words = future
    ? { create: "to create", update: "to update", replace: "to replace", delete: "to delete" }
    : { create: "created", update: "updated", replace: "replaced", delete: "deleted" };
  const parts = Object.entries(words).map(([operation, word]) => {
    const count = changes.filter((change) => change.operation === operation).length;
    return count > 0 ? `${count} ${word}` : "";
  });
  return parts.filter((part) => part !== "").join(", ") || "no changes";
}
