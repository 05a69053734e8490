import { lostEngine, sharedStack } from "../../stacks/names.ts";
import { fleetCommand } from "../command-line/arguments.ts";
import type { EngineStack } from "../engine/engine.ts";
import { isUpToDate } from "../engine/last-up.ts";
import { setLabSecrets } from "../lab/random-secrets.ts";
import { managedByGitIn } from "../resume/git-managed.ts";
import { viewOf } from "../review/comparison.ts";
import { expiryProblem } from "../rotation/expired.ts";
import { plainOutputs } from "../state/secrets.ts";
import type { Work } from "./work.ts";

/** Shows the changes that `up` would make. Creates an empty stack to plan in if there is none. */
export async function preview(work: Work): Promise<void> {
  const { engine, folders, request, selection } = work.context;
  work.begin("opening");
  const afterShared = selection.stacks.includes(sharedStack);
  if (!afterShared && !(await engine.sharedOutputs())) {
    work.outcome.result = "skipped";
    const deploy = fleetCommand("up", [sharedStack], { ...request, only: false });
    work.outcome.skipped = `because clusters need the images of ${sharedStack}; deploy it first: ${deploy}`;
    return;
  }
  const stack = (await engine.open(work.stack)) ?? (await engine.create(work.stack));
  if (await isUpToDate(work, stack)) {
    work.outcome.upToDate = true;
    return;
  }
  const plan = selection.plans[work.stack];
  if (request.lab && plan) await setLabSecrets(work.stack, folders, plan);
  await previewStack(work, stack, afterShared).catch(async (error: unknown) => {
    const expired = request.refresh && expiryProblem(work, await stack.outputs());
    if (!expired) throw error;
    // The Kubernetes provider reports each object, and recommends deleting it from the state.
    work.tracker.clearFailures();
    throw new Error(`cannot refresh the add-ons: ${expired}`);
  });
  const { outcome } = work;
  const { refusals, outputs } = work.tracker;
  if (refusals.length > 0) outcome.refusals = refusals;
  outcome.comparison = {
    cluster: plan?.facts.name,
    before: viewOf(plainOutputs(stack.opened)),
    after: viewOf(outputs),
  };
  if (plan) outcome.leftToGit = managedByGitIn(stack.opened, plan);
  outcome.result = !work.tracker.unchanged || outcome.leftToGit.length > 0 ? "planned" : "unchanged";
  outcome.unchangedResources = work.tracker.unchangedResources;
  if (work.stack === sharedStack) work.context.hasSharedChanges = outcome.result === "planned";
}

/** Plans a stack. Plans it again if the program lost the connection to its engine, because nothing was changed. */
export async function previewStack(
  work: Work,
  stack: EngineStack,
  afterShared = false,
  refresh = work.context.request.refresh,
): Promise<void> {
  try {
    await stack.preview(work.begin("planning"), afterShared, refresh);
  } catch (error) {
    const lost = error instanceof Error && error.message.includes(lostEngine);
    if (!lost || work.context.stop.run.aborted) throw error;
    await stack.preview(work.begin("planning"), afterShared, refresh);
  }
}
