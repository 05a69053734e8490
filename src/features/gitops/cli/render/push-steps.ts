/** Decides the steps of `up --push`. */
import type { UncheckedRelease } from "../../../../model/chart-changes.ts";
import type { SyncGoal } from "../../operations/git-sync.ts";
import { leavingObjects } from "./push-order.ts";
import type { RenderPlan } from "./render-stack.ts";
import type { FileChanges } from "./repository.ts";

export interface PushPlan {
  plan: RenderPlan;
  before: FileChanges;
  after: FileChanges;
  /** Files of clusters that return to Pulumi. */
  kept: string[];
  /** Whether Argo CD or Flux already reads this repository, branch and folder. */
  isRead: boolean;
  /** Releases that only Git manages, and whose old and new charts could not be compared. */
  unchecked: UncheckedRelease[];
}

export type PushStep =
  | { kind: "check-access" | "push"; changes: FileChanges }
  | { kind: "check-guards" | "deploy" | "finish" }
  | { kind: "sync"; goal: SyncGoal }
  | { kind: "check-adoption"; files: string[] }
  | { kind: "protect-claims"; releases: UncheckedRelease[] };

/** Returns the steps in their order. A failed step ends the run, so that no upgrade reaches a broken cluster. */
export function pushSteps({ plan, before, after, kept, isRead, unchecked }: PushPlan): PushStep[] {
  const steps: PushStep[] = [];
  if (before.size + after.size > 0) steps.push({ kind: "check-access", changes: new Map([...before, ...after]) });
  if (before.size > 0) {
    steps.push({ kind: "check-guards" }, { kind: "push", changes: before });
    if (isRead) steps.push({ kind: "sync", goal: goalBeforeUp(plan, before, kept) });
  }
  steps.push({ kind: "deploy" });
  if (kept.length > 0) steps.push({ kind: "check-adoption", files: kept.map((path) => plan.earlier[path] ?? "") });
  if (after.size > 0) steps.push({ kind: "protect-claims", releases: unchecked }, { kind: "push", changes: after });
  // Also without a push, because an earlier run may have been interrupted after its own.
  return [...steps, { kind: "finish" }];
}

function goalBeforeUp({ earlier, part }: RenderPlan, before: FileChanges, kept: string[]): SyncGoal {
  const read = [...before.keys()].filter((path) => path in earlier && !path.startsWith(`${part.charts}/`));
  // Files of downstream clusters must be applied, not only fetched, because `up` reads their live objects.
  const applied = [...kept, ...read.filter((path) => path.includes("/downstream/") && before.get(path))];
  return { folders: part.folders, read, applied, leaving: leavingObjects(earlier, before) };
}
