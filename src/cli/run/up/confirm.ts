/** The confirmation prompt of `up`, which comes between a stack's plan and its deployment. */
import { aboutStack } from "../../../config/hint-context.ts";
import type { Effect } from "../../../model/effects.ts";
import { observe } from "../../../model/observation.ts";
import { sharedStack } from "../../../program/names.ts";
import { viewOf } from "../../../program/summary/comparison.ts";
import { countChanges } from "../../../program/summary/plan-text.ts";
import { plannedEffects } from "../../../program/summary/planned-effects.ts";
import { runSteps } from "../../cluster-state/schedule.ts";
import { type Consequence, consequenceLines, consequencesOf, warningTexts } from "../../confirmations/consequences.ts";
import { NotConfirmed } from "../../confirmations/not-confirmed.ts";
import type { EngineStack } from "../../engine/engine.ts";
import { setLabSecrets } from "../../lab/random-secrets.ts";
import { plainOutputs } from "../../state/secrets.ts";
import { managedByGitIn } from "../git-managed.ts";
import { previewStack } from "../preview.ts";
import { type RunContext, StackRun } from "../stack-run.ts";
import { stopIfRefused } from "../verdicts.ts";

interface StackPlan {
  stack: string;
  /** `3 to update`. */
  counts: string;
  effects: Effect[];
  consequences: Consequence[];
}

/**
 * Asks about the plan that a stack has just made, unless it is harmless or the user has already agreed to it.
 * A run without questions announces the effects instead.
 * @throws NotConfirmed
 */
export async function confirmDeployment(run: StackRun, stack: EngineStack): Promise<void> {
  const { context, phase, tracker } = run;
  if (!context.options.previewFirst) return;
  const own = planOf(run, stack);
  const earlier = (run.plannedEffects ?? []).filter(({ text }) => !own.effects.some((each) => each.text === text));
  run.plannedEffects = [...earlier, ...own.effects];
  const ask = questionOf(context);
  if (!ask) return announceSteps(context, own);
  if (run.stack === sharedStack) run.begin("waiting for the plans of the clusters");
  const all = run.stack === sharedStack ? [own, ...(await planClusters(context))] : [own];
  const plans = all.filter((plan) => keysOf(plan).some((key) => !context.confirmed?.includes(key)));
  if (plans.length > 0) {
    run.begin("waiting for an answer");
    const lines = plans.flatMap((plan) => [`${plan.stack}: ${plan.counts}`, ...consequenceLines(plan.consequences)]);
    if (!(await ask(lines))) throw new NotConfirmed();
    context.confirmed = [...(context.confirmed ?? []), ...plans.flatMap(keysOf)];
  }
  if (run.tracker !== tracker) run.returnTo(phase, tracker);
}

/** Returns a function that asks whether to continue; undefined in a run without questions. */
export function questionOf(context: RunContext): ((lines: string[]) => Promise<boolean>) | undefined {
  const { ask } = context.options;
  if (!ask || context.request.yes || context.selection.files.shared.confirm === false) return undefined;
  return (lines) => context.display.pause?.(() => ask(lines)) ?? ask(lines);
}

async function announceSteps(context: RunContext, { stack, consequences }: StackPlan): Promise<void> {
  const all = warningTexts(consequences).map((text) => `${stack}: warning: ${text}`);
  const lines = [...new Set(all)].filter((line) => !context.confirmed?.includes(line));
  if (lines.length === 0) return;
  context.confirmed = [...(context.confirmed ?? []), ...lines];
  const print = async (): Promise<void> => context.options.announce?.(lines);
  await (context.display.pause?.(print) ?? print());
}

function planOf({ stack, outcome, changes, tracker, announcedInGit }: StackRun, { opened }: EngineStack): StackPlan {
  const comparison = { before: viewOf(plainOutputs(opened)), after: viewOf(tracker.outputs) };
  const effects = plannedEffects({ ...outcome, changes, comparison }, tracker.reported);
  effects.push(...announcedInGit.filter(({ text }) => !effects.some((each) => each.text === text)));
  return {
    stack,
    counts: changes.length === 0 && outcome.git ? "changes in Git" : countChanges(changes, true),
    effects,
    consequences: consequencesOf(effects, changes),
  };
}

/**
 * Returns keys that identify what the user has confirmed. They use the node instead of the text where possible, because
 * the wording of a reboot can change once `shared` is deployed.
 */
function keysOf({ stack, consequences }: StackPlan): string[] {
  return consequences.map(
    ({ kind, node, text }) => `${stack} ${kind} ${kind.endsWith("-loss") ? text : (node ?? text)}`,
  );
}

/**
 * Plans the deployed clusters before `shared` changes, so that a "no" does not leave a new release behind.
 * If a plan fails or is refused, its cluster reports that or asks when it is its turn.
 */
async function planClusters(context: RunContext): Promise<StackPlan[]> {
  const { engine, request, selection } = context;
  const names = Object.keys(selection.plans).sort();
  const plans = new Map<string, StackPlan>();
  const preview = async (run: StackRun): Promise<void> => {
    const stack = await engine.open(run.stack);
    if (!run.plan || !stack?.deployed.hasSecrets) return;
    if (request.lab) await setLabSecrets(run.stack, engine.folders, run.plan);
    run.outcome.leftToGit = managedByGitIn(stack.opened, run.plan);
    try {
      await previewStack(run, stack, true, false);
      stopIfRefused(run);
      plans.set(run.stack, planOf(run, stack));
    } finally {
      run.begin("waiting");
    }
  };
  const work = async (name: string): Promise<boolean> =>
    (await observe(() => aboutStack({ name }, () => preview(new StackRun(name, context))))).isKnown;
  await runSteps([names], request.parallel, work, () => {});
  return names.flatMap((name) => plans.get(name) ?? []);
}
