import { orrery } from "../../config/command-name.ts";
import { messageOf } from "../../model/message.ts";
import { failureReasonOf } from "../../model/reports.ts";
import { sharedStack } from "../../program/names.ts";
import { viewOf } from "../../program/summary/comparison.ts";
import { labelOf } from "../../program/summary/labels.ts";
import { setReports } from "../../program/summary/reports.ts";
import { followersOf } from "../../program/summary/version-changes.ts";
import { requireAllowed } from "../conditions/condition-reader.ts";
import type { EngineStack } from "../engine/engine.ts";
import { setLabSecrets } from "../lab/random-secrets.ts";
import { plainOutputs } from "../state/secrets.ts";
import { requireReadableHosts } from "../state-repair/endpoints.ts";
import { interruptedUpdates } from "../state-repair/repair.ts";
import { managedByGitIn } from "./git-managed.ts";
import { excludeUnreadableImages } from "./images/unreadable-images.ts";
import { isUpToDate } from "./last-up.ts";
import { addOverrides } from "./overrides.ts";
import { unrefreshedUrns } from "./refresh.ts";
import { planRestores } from "./restore-charts.ts";
import type { StackRun } from "./stack-run.ts";
import { hasRefusedPlan, refusingCauses } from "./verdicts.ts";

/** Shows the changes that `up` would make. Creates an empty stack to plan in if there is none. */
export async function preview(run: StackRun): Promise<void> {
  const { engine, request, selection } = run.context;
  run.begin("opening");
  const afterShared = selection.stacks.includes(sharedStack);
  if (!afterShared && !(await engine.sharedOutputs())) {
    addOverrides(run);
    run.outcome.result = "skipped";
    const deploy = orrery(`up ${sharedStack}`);
    run.outcome.skipped = `because clusters need the images of ${sharedStack}; deploy it first: ${deploy}`;
    return;
  }
  const stack = await engine.openOrCreate(run.stack);
  await run.planWithState(stack);
  addOverrides(run, stack.opened);
  // The engine refreshes before it runs the program.
  if (request.refresh) requireAllowed("up --refresh", await run.readConditions(stack));
  if (request.refresh) await requireReadableHosts(stack, selection.files.shared.proxmox);
  if (request.refresh) await excludeUnreadableImages(run, stack);
  if (await isUpToDate(run, stack)) {
    run.outcome.upToDate = true;
    return;
  }
  const { plan, outcome } = run;
  for (const label of interruptedUpdates(stack.opened).map(labelOf))
    outcome.warnings.push(
      `an update of ${label} has not finished, so \`up\` can change or restart it even if this plan does not, or find that the change is already made`,
    );
  if (request.lab && plan) await setLabSecrets(run.stack, engine.folders, plan);
  await previewStack(run, stack, afterShared).catch((error: unknown) => {
    if (hasRefusedPlan(run, error)) addPlan(run, stack);
    throw error;
  });
  addPlan(run, stack);
  outcome.result = !run.tracker.unchanged || outcome.leftToGit.length > 0 ? "planned" : "unchanged";
  if (request.refresh) await planRestores(run, stack);
  if (run.stack === sharedStack) run.context.hasSharedChanges = outcome.result === "planned";
}

function addPlan({ stack, context, outcome, plan, tracker }: StackRun, { opened }: EngineStack): void {
  outcome.comparison = {
    cluster: plan?.facts.name,
    before: viewOf(plainOutputs(opened)),
    after: viewOf(tracker.outputs),
    ...(stack === sharedStack && { followers: followersOf(context.selection.files.clusters) }),
  };
  if (plan) outcome.leftToGit = managedByGitIn(opened, plan);
  outcome.unchangedResources = tracker.unchangedResources;
}

/** Adds the reports of the program to the outcome of a preview, even of one that has failed. */
export function addReports({ outcome, tracker }: StackRun): void {
  setReports(outcome, tracker.reported, refusingCauses(outcome));
}

/** Plans a stack. Plans it again if the program lost the connection to its engine, because nothing was changed. */
export async function previewStack(
  run: StackRun,
  stack: EngineStack,
  afterShared = false,
  refresh = run.context.request.refresh,
): Promise<void> {
  stack.caller.correctsState = true;
  stack.caller.comparesData = run.comparesData;
  stack.caller.checksRepository ??= run.context.request.push;
  const plan = () =>
    stack.preview(
      { ...run.begin("planning"), exclude: refresh ? unrefreshedUrns(run, stack) : undefined },
      afterShared,
      refresh,
    );
  try {
    await plan();
  } catch (error) {
    const lost = failureReasonOf(messageOf(error)) === "lost-engine";
    if (!lost || run.stopped.aborted) throw error;
    await plan();
  }
}
