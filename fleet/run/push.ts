/** `up --push`: deploys a cluster together with its files in Git. */
import type { UncheckedRelease } from "../../facts/chart-changes.ts";
import { needsAnswerBeforePush, reasonsIn, waitsForGit } from "../../facts/guards.ts";
import { messageOf } from "../../facts/message.ts";
import { enforce } from "../../facts/verdict.ts";
import { gitInSite } from "../../machines/tools/git.ts";
import { verdictsIn } from "../../stacks/summary/reports.ts";
import type { EngineStack } from "../engine/engine.ts";
import type { Tracker } from "../progress/tracker.ts";
import { irreversibleInFiles } from "../render/harmful-commits.ts";
import { protectClaims, prunedDataVerdicts, unappliedFiles } from "../render/live-guards.ts";
import { changesBeforeUp, leavingObjects } from "../render/push-order.ts";
import { changesSource, missingFilesProblem, sharedFolderProblem } from "../render/push-target.ts";
import { checkCharts, type RenderPlan, renderStack } from "../render/render-stack.ts";
import { type Clone, type FileChanges, remoteOf, withClone } from "../render/repository.ts";
import { readerOf } from "../render/staged-render.ts";
import { keptFilesVerdict } from "../render/taken-back.ts";
import { changesIn, renderedAgain } from "../render/write.ts";
import { completeFrozenInputs } from "../state-repair/frozen-inputs.ts";
import { confirmDeployment } from "./before-up.ts";
import { dependsOnGit, planClone } from "./git-status.ts";
import { filesOnlyInGit, waitForAddons, waitForClusters, waitForSync } from "./git-waits.ts";
import { awaitsGit, waitsOf } from "./last-up.ts";
import { previewStack } from "./preview.ts";
import type { StackRun } from "./stack-run.ts";
import { stopIfRefused } from "./verdicts.ts";

type Deploy = (stack: EngineStack) => Promise<void>;

interface PushPlan {
  plan: RenderPlan;
  before: FileChanges;
  after: FileChanges;
  kept: string[];
  isMove: boolean;
  /** Releases that only Git manages, and whose old and new charts could not be compared. */
  unchecked: UncheckedRelease[];
}

export async function deployWithGit(run: StackRun, stack: EngineStack, deploy: Deploy): Promise<void> {
  run.begin("rendering");
  await withRepository(run, (clone) => pushAndDeploy(run, stack, clone, deploy));
  if (!run.outcome.git) await deploy(stack);
}

/** Adds the files and the refusals of a push to the preview that has just ended. */
export async function previewPush(run: StackRun): Promise<void> {
  const { outcome, tracker } = run;
  if (outcome.result === "skipped") return;
  await withRepository(run, async (clone) => {
    const { before, after } = await render(run, await run.fleet.engine.openOrCreate(run.stack), clone);
    if (before.size + after.size === 0) return;
    outcome.result = "planned";
    outcome.warnings.push(...run.irreversibleInGit.filter((text) => !run.warnings.includes(text)));
    delete outcome.upToDate;
    if (before.size > 0) dropWaitingRefusals(tracker);
  });
}

/** Runs `work` with a clone, if the cluster has a repository. */
async function withRepository({ plan, outcome }: StackRun, work: (clone: Clone) => Promise<void>): Promise<void> {
  if (!plan) return;
  const remote = remoteOf(plan.addons);
  if (!remote) {
    if (dependsOnGit(plan))
      outcome.warnings.push(
        "nothing is pushed, because neither the add-on argocd nor flux has a repository; run `render`, and push",
      );
    return;
  }
  try {
    await withClone(remote, (clone) => {
      outcome.git = { repository: clone.name, pushed: [], outdated: [] };
      return work(clone);
    });
  } catch (error) {
    // Only warn if the clone fails and no add-on needs it. A repository with only the user's applications must not
    // require credentials.
    if (outcome.git || dependsOnGit(plan) || plan.addons.some(({ delivery }) => delivery !== "direct")) throw error;
    outcome.warnings.push(`nothing is pushed: ${messageOf(error)}`);
  }
}

function dropWaitingRefusals(tracker: Tracker): void {
  for (const { text } of verdictsIn(tracker.reported).filter(waitsForGit)) tracker.dropWarning(text);
}

async function pushAndDeploy(run: StackRun, stack: EngineStack, clone: Clone, deploy: Deploy): Promise<void> {
  const { outcome, fleet } = run;
  const { plan, before, after, kept, isMove, unchecked } = await render(run, stack, clone);
  const { folders } = plan.part;
  if (before.size + after.size > 0) await clone.requireWritable();
  if (before.size > 0) {
    await preparePush(run, stack, plan);
    await push(run, clone, before, folders);
    const leaving = leavingObjects(plan.earlier, before);
    const read = [...before.keys()].filter((path) => path in plan.earlier && !path.startsWith(`${plan.part.charts}/`));
    // Files of downstream clusters must be applied, not only fetched, because `up` reads their live objects.
    const applied = [...kept, ...read.filter((path) => path.includes("/downstream/") && before.get(path))];
    if (hasEngine(stack) && !isMove) await waitForSync(run, clone, { folders, read, applied, leaving });
  }
  await deploy(stack);
  if (outcome.conditions?.some(({ kind }) => kind === "shutdown")) {
    if (after.size > 0)
      outcome.warnings.push("Git is behind the stack file; run this command again when the cluster is on");
    return;
  }
  if (kept.length > 0) {
    const files = kept.map((path) => plan.earlier[path] ?? "");
    enforce(await keptFilesVerdict(run.stack, files, await readerOf(fleet.engine)(run.stack)));
  }
  if (after.size > 0) {
    await protectAfterUp(run, plan, unchecked);
    await push(run, clone, after, folders);
  }
  // Wait even if nothing was pushed, because an earlier run may have been interrupted after its push.
  await waitForSync(run, clone, { folders, read: [], applied: filesOnlyInGit(plan), leaving: [] });
  await waitForClusters(run, plan);
  const current = await fleet.engine.openOrCreate(run.stack);
  if (await hasWorkFromGit(run, current)) {
    run.earlierChanges = run.changes;
    const { result } = outcome;
    delete outcome.upToDate;
    await deploy(current);
    if (result === "changed") outcome.result = result;
    await waitForClusters(run, plan);
  }
  await waitForAddons(run, current, plan);
  if (!outcome.git?.pushed.length) return;
  outcome.result = "changed";
  delete outcome.upToDate;
}

/** Returns the changes to push before and after `up`. @throws Error if a guard of `render` refuses them */
async function render(run: StackRun, stack: EngineStack, clone: Clone): Promise<PushPlan> {
  const { request, plan, warnings } = await planClone(run, clone);
  const wanted = changesIn(clone.folder, plan.part);
  const { engine, selection } = run.fleet;
  const deployed = await readerOf(engine)(run.stack);
  const isMove = changesSource(plan, deployed);
  const kubeconfig = hasEngine(stack) ? deployed.kubeconfig?.() : undefined;
  const misplaced =
    sharedFolderProblem(run.stack, selection.files.clusters, clone.remote, [...wanted.keys()]) ??
    (kubeconfig && (await missingFilesProblem(plan, clone.folder, kubeconfig, isMove)));
  if (misplaced) throw new Error(misplaced);
  if (wanted.size === 0) return { plan, before: wanted, after: wanted, kept: [], isMove, unchecked: [] };
  const guarded = { ...plan, unapplied: await unappliedFiles(plan, deployed) };
  const charts = await checkCharts(request, engine.folders.project, guarded);
  const rendered = renderStack(request, engine.folders.project, guarded, warnings, charts.refusals);
  const problem = reasonsIn(await prunedDataVerdicts(plan, wanted, deployed));
  if (problem) throw new Error(problem);
  if (deployed.hasSecrets) run.irreversibleInGit = irreversibleInFiles(plan, plan.earlier);
  const { added, changed, removed, kept } = rendered;
  const texts = renderedAgain(clone.folder, { ...plan.part, files: { ...plan.earlier, ...plan.part.files } });
  const written = new Map([...added, ...changed, ...removed].map((path) => [path, texts[path]]));
  const hasWaits = hasEngine(stack) && Boolean((await waitsOf(run, stack))?.length);
  // For a new cluster or a new source, push everything before `up`, so that Argo CD or Flux finds no outdated files
  // when it first reads the folder.
  const before = deployed.hasSecrets && !isMove ? changesBeforeUp(plan, written, hasWaits) : written;
  // The files of clusters that return to Pulumi can be deleted once `up` has adopted them.
  const after = new Map([...wanted].filter(([path]) => !before.has(path) || kept.includes(path)));
  if (run.outcome.git) run.outcome.git.outdated = [...wanted.keys()];
  return { plan, before, after, kept, isMove, unchecked: charts.unchecked.filter(({ source }) => source === "git") };
}

function hasEngine({ deployed }: EngineStack): boolean {
  return ["argocd", "flux"].some((engine) => deployed.namespaceOf?.(engine));
}

/** Runs the guards, confirmations and precautions of `up` before the push, because the push already changes the cluster. */
async function preparePush(run: StackRun, stack: EngineStack, { facts }: RenderPlan): Promise<void> {
  await completeFrozenInputs(stack, run.plan?.facts.nodes);
  await previewStack(run, stack, false, false);
  dropWaitingRefusals(run.tracker);
  stopIfRefused(run);
  const unchecked = reasonsIn(verdictsIn(run.tracker.reported).filter(needsAnswerBeforePush));
  if (unchecked && hasEngine(stack)) stopWithoutAnswer(unchecked);
  const { uncheckedReleases } = run.tracker;
  await confirmDeployment(run, stack);
  if (uncheckedReleases.length === 0 || !hasEngine(stack)) return;
  await protect(run, facts.name, uncheckedReleases).catch((error) => stopWithoutAnswer(messageOf(error)));
}

/**
 * A successful `up` does not prove that the claims are protected. It has no step for these releases that an outage could
 * fail, and it records their change, so that the next `up` skips them.
 */
async function protectAfterUp(run: StackRun, { facts }: RenderPlan, releases: UncheckedRelease[]): Promise<void> {
  const open = releases.filter((release) => !run.hasChecked(release));
  if (open.length === 0) return;
  await protect(run, facts.name, open).catch((error: unknown) => {
    throw new Error(
      `${messageOf(error)}; the changed charts were not pushed. Run the same command again when Kubernetes answers`,
    );
  });
}

async function protect(run: StackRun, cluster: string, releases: UncheckedRelease[]): Promise<void> {
  const warnings = await protectClaims(cluster, releases, await readerOf(run.fleet.engine)(run.stack));
  run.outcome.warnings.push(...warnings);
}

function stopWithoutAnswer(reason: string): never {
  throw new Error(`${reason}; nothing was pushed. If \`up\` must repair the cluster, first run it without --push`);
}

async function push(run: StackRun, clone: Clone, changes: FileChanges, folders: string[]): Promise<void> {
  run.begin("pushing");
  const { code, stdout } = await gitInSite(run.fleet.engine.folders.project, ["rev-parse", "HEAD"]);
  // The repository can be the site itself, whose workflow must not start again.
  const message = `Render ${run.stack} [skip ci]${code === 0 ? `\n\nOrrery-Source: ${stdout.trim()}` : ""}`;
  const commit = await clone.push(changes, message, folders);
  const { git } = run.outcome;
  if (!git) return;
  git.pushed.push({ commit, files: [...changes.keys()] });
  git.outdated = git.outdated.filter((path) => !changes.has(path));
}

/**
 * Returns whether a second `up` is needed after the sync: control planes wait for their replacement, or the first `up`
 * has skipped data or clusters that Git had not created yet.
 */
async function hasWorkFromGit(run: StackRun, stack: EngineStack): Promise<boolean> {
  if (!run.plan || !dependsOnGit(run.plan)) return false;
  return awaitsGit(stack) || (await waitsOf(run, stack))?.length !== 0;
}
