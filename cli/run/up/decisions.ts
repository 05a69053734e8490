/** A refusal for open decisions must list all of them, and only the program asks the hosts. */
import { aboutStack } from "../../../config/hint-context.ts";
import { verdictsIn } from "../../../stacks/summary/reports.ts";
import { setLabSecrets } from "../../lab/random-secrets.ts";
import { previewStack } from "../preview.ts";
import { type RunContext, StackRun } from "../stack-run.ts";

/** Returns the open decisions that a preview of a deployed cluster lists; undefined if it lists none, or fails before. */
export function previewedDecisions(
  name: string,
  context: RunContext,
  afterShared: boolean,
): Promise<string | undefined> {
  return aboutStack({ name }, async () => {
    const run = new StackRun(name, context);
    const stack = await context.engine.open(name);
    if (!run.plan || !stack?.deployed.hasSecrets) return undefined;
    if (context.request.lab) await setLabSecrets(name, context.engine.folders, run.plan);
    await previewStack(run, stack, afterShared, false).catch(() => undefined);
    run.begin("waiting");
    return verdictsIn(run.tracker.reported).find(({ guard }) => guard === "open-decisions")?.text;
  });
}
