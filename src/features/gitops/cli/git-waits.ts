/** The waits of `up --push` and `recover`. */
import { expectedAddon } from "../../../addons/delivery/expected-addons.ts";
import type { EngineStack } from "../../../cli/engine/engine.ts";
import type { StackRun } from "../../../cli/run/stack-run.ts";
import { secretsOf } from "../../../cli/run/status/platform.ts";
import { orrery } from "../../../config/command-name.ts";
import { requireCredential } from "../../../model/credentials.ts";
import { explained } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { foreignText } from "../../../operations/observed/platform/foreign-text.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { stoppedBy } from "../../../util/run-tool.ts";
import { tryUntil } from "../../../util/wait.ts";
import { repositoryFolders } from "../delivery/repository-folders.ts";
import { type GitRollout, gitRollout } from "../operations/git-rollout.ts";
import type { SyncGoal } from "../operations/git-sync.ts";
import { addonOfFile } from "./render/push-order.ts";
import type { RenderPlan } from "./render/render-stack.ts";
import { renderSteps } from "./render/render-steps.ts";
import type { Clone } from "./render/repository.ts";
import { readerOf } from "./render/site-states.ts";

/** Number of timeouts after which a wait ends although its state still changes. */
const mostRounds = 8;

/** Returns the rendered files whose objects Pulumi does not apply. */
export function filesOnlyInGit(plan: RenderPlan): string[] {
  const { downstream, sveltos } = repositoryFolders(plan.facts.name, plan.addons);
  return Object.keys(plan.part.files).filter((path) => {
    if ([plan.part.charts, sveltos].some((folder) => path.startsWith(`${folder}/`))) return false;
    return (
      path.startsWith(`${downstream}/`) ||
      plan.addons.some(({ name, fromGit }) => fromGit && name === addonOfFile(plan, path))
    );
  });
}

export async function waitForSync(run: StackRun, clone: Clone, goal: SyncGoal): Promise<void> {
  const paths = [...goal.read, ...goal.applied];
  if (paths.length === 0) return;
  let isRequested = false;
  await waitFor(run, "the sync", async (rollout) => {
    const missing = await rollout.unsynced(clone, goal);
    // Ignore a failed request, because Argo CD and Flux also find the commit at their next poll.
    if (missing.length > 0 && !isRequested) await observe(() => rollout.requestSync(clone, paths));
    isRequested = true;
    return missing;
  });
}

/** Waits until the clusters that Git creates have their machines, or need `up` to continue. */
export async function waitForClusters(run: StackRun, plan: ClusterPlan): Promise<void> {
  for (const each of renderSteps()) await each.wait?.(run, plan);
}

/** Waits for the add-ons that only Git manages, as `up` does for the others. */
export async function waitForAddons(run: StackRun, stack: EngineStack, plan: ClusterPlan): Promise<void> {
  const addons = plan.addons.filter(({ fromGit }) => fromGit).map(expectedAddon);
  if (addons.length === 0) return;
  const stopped = run.outcome.conditions?.flatMap((each) => each.stopped ?? []) ?? [];
  const absentNodes = [...stopped, ...plan.facts.nodes.flatMap(({ name, isOffline }) => (isOffline ? name : []))];
  const expected = { addons: plan.addons.map(expectedAddon), absentNodes, isDelivery: true };
  await waitFor(run, "the add-ons from Git", async (rollout) => {
    const health = await rollout.platform(expected, () => secretsOf(stack));
    return health.addons
      .filter(({ name, state }) => state !== "ready" && addons.some((each) => each.name === name))
      .map(({ name, state, reason = state }) => `${name}: ${reason}`);
  });
}

/**
 * Polls until nothing is missing. Add-ons and machines roll out one after another, so the timeout starts again if there
 * was progress, up to `mostRounds` times.
 */
export async function waitFor(
  run: StackRun,
  what: string,
  poll: (rollout: GitRollout) => Promise<string[]>,
): Promise<void> {
  run.begin(`waiting for ${what}`);
  const { engine } = run.context;
  const seconds = run.plan?.config.rollout.healthTimeoutSeconds ?? 0;
  const kubeconfig = requireCredential((await readerOf(engine)(run.stack)).kubeconfig?.(), "kubeconfig");
  const { line } = foreignText(await secretsOf(await engine.openOrCreate(run.stack)));
  const rollout = gitRollout(kubeconfig);
  const seen = new Set<string>();
  const ask = async (): Promise<string[]> => {
    const missing = (await poll(rollout)).map((text) => line(text));
    if (missing[0]) run.tracker.show(missing[0]);
    // Times and numbers of attempts do not count as progress.
    seen.add(missing.join().replace(/\d/g, ""));
    return missing;
  };
  const wait = async (): Promise<void> => {
    for (let round = 1; ; round += 1) {
      const known = Math.max(seen.size, 1);
      const missing = await stoppedBy(run.stopped, () => tryUntil(ask, seconds));
      if (missing.length === 0) return;
      if (seen.size <= known || round === mostRounds)
        throw new Error(`${missing.join("; ")}; for the causes, run ${orrery(`status ${run.stack}`)}`);
    }
  };
  await explained(`stopped waiting for ${what}`, wait());
}
