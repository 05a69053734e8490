/** `up --push`: deploys a cluster together with its files in Git. */

import type { EngineStack } from "../../../cli/engine/engine.ts";
import type { Tracker } from "../../../cli/progress/tracker.ts";
import { dependsOnGit } from "../../../cli/run/depends-on-git.ts";
import { awaitsGit, waitsOf } from "../../../cli/run/last-up.ts";
import { previewStack } from "../../../cli/run/preview.ts";
import type { StackRun } from "../../../cli/run/stack-run.ts";
import { confirmDeployment } from "../../../cli/run/up/confirm.ts";
import { previewedDecisions, withLiveDecisions } from "../../../cli/run/up/decisions.ts";
import { stopIfRefused } from "../../../cli/run/verdicts.ts";
import { completeFrozenInputs } from "../../../cli/state-repair/frozen-inputs.ts";
import type { UncheckedRelease } from "../../../model/chart-changes.ts";
import type { Deployed } from "../../../model/facts.ts";
import { enforceGuard, needsAnswerBeforePush, reasonsIn, waitsForGit } from "../../../model/guards.ts";
import { messageOf } from "../../../model/message.ts";
import { enforce } from "../../../model/verdict.ts";
import { decisionsProblem } from "../../../program/plan/guards/open-decisions.ts";
import { checkCluster } from "../../../program/plan/plan.ts";
import { verdictsIn } from "../../../program/summary/reports.ts";
import { gitInSite } from "../../../util/git.ts";
import { upgradeBackupsOf } from "../../backups/cli/up/upgrade-backups.ts";
import { backUpBeforeUpgrades } from "../../backups/guards/upgrade-backups.ts";
import { changesSource } from "../delivery/git-source.ts";
import { objectsIn } from "../delivery/rendered-objects.ts";
import { planClone } from "./git-status.ts";
import { filesOnlyInGit, waitForAddons, waitForClusters, waitForSync } from "./git-waits.ts";
import { userOf, withRepository } from "./push-access.ts";
import { keptFilesVerdict } from "./render/gitops-handover.ts";
import { announcedInFiles } from "./render/harmful-commits.ts";
import {
  hazardsVerdict,
  protectClaims,
  prunedDataVerdicts,
  unappliedFiles,
  usedObjectsVerdict,
} from "./render/live-guards.ts";
import { changesBeforeUp } from "./render/push-order.ts";
import { type PushPlan, type PushStep, pushSteps } from "./render/push-steps.ts";
import { leftFilesProblem, missingFilesProblem, sharedFolderProblem } from "./render/push-target.ts";
import { checkCharts, type RenderPlan, renderStack } from "./render/render-stack.ts";
import type { Clone, FileChanges } from "./render/repository.ts";
import { withClone } from "./render/repository.ts";
import { pullWarning, trialWarning } from "./render/single-repository.ts";
import { readerOf } from "./render/site-states.ts";
import { changesIn, renderedAgain } from "./render/write.ts";

type Deploy = (stack: EngineStack) => Promise<void>;

export async function deployWithGit(run: StackRun, stack: EngineStack, deploy: Deploy): Promise<void> {
  run.begin("rendering");
  await withRepository(run, (clone) => pushAndDeploy(run, stack, clone, deploy));
  if (run.outcome.git) return;
  stack.caller.checksRepository = false;
  await deploy(stack);
}

/** Adds the files and the refusals of a push to the preview that has just ended. */
export async function previewPush(run: StackRun): Promise<void> {
  const { outcome, tracker } = run;
  if (outcome.result === "skipped") return;
  await withRepository(run, async (clone) => {
    const { before, after } = await render(run, await run.context.engine.openOrCreate(run.stack), clone);
    const hasFiles = before.size + after.size > 0;
    if (hasFiles) await warnOfTrial(run, clone);
    outcome.warnings.push(...run.announcedInGit.flatMap(({ text }) => (run.warnings.includes(text) ? [] : text)));
    if (!hasFiles) return;
    outcome.result = "planned";
    delete outcome.upToDate;
    if (before.size > 0) dropWaitingRefusals(tracker);
  });
}

function dropWaitingRefusals(tracker: Tracker): void {
  for (const { text } of verdictsIn(tracker.reported).filter(waitsForGit)) tracker.dropWarning(text);
}

interface Push {
  run: StackRun;
  stack: EngineStack;
  clone: Clone;
  plan: RenderPlan;
  deploy: Deploy;
}

async function pushAndDeploy(run: StackRun, stack: EngineStack, clone: Clone, deploy: Deploy): Promise<void> {
  const { outcome } = run;
  const planned = await render(run, stack, clone);
  try {
    for (const step of pushSteps(planned)) {
      await take(step, { run, stack, clone, deploy, plan: planned.plan });
      if (step.kind !== "deploy" || !run.isShutDown) continue;
      if (planned.after.size > 0)
        outcome.warnings.push("Git is behind the stack file; run this command again when the cluster is on");
      return;
    }
  } catch (error) {
    // The summary has the versions of the stack file, which the cluster has not received.
    if (outcome.git?.outdated.length) delete outcome.summary;
    throw error;
  }
  if (!outcome.git?.pushed.length) return;
  outcome.result = "changed";
  delete outcome.upToDate;
}

async function take(step: PushStep, { run, stack, clone, plan, deploy }: Push): Promise<void> {
  switch (step.kind) {
    case "check-access":
      return checkAccess(run, clone, step.changes);
    case "check-guards":
      return preparePush(run, stack, plan);
    case "push":
      if (run.announcedInGit.some(({ kind }) => kind === "irreversible")) await backUpBeforePush(run, stack);
      return push(run, clone, step.changes, plan.part.folders);
    case "sync":
      return waitForSync(run, clone, step.goal);
    case "deploy":
      return deploy(stack);
    case "check-adoption":
      enforce(await keptFilesVerdict(run.stack, step.files, await readerOf(run.context.engine)(run.stack)));
      return;
    case "protect-claims":
      return protectAfterUp(run, plan, step.releases);
    case "finish":
      return finish(run, clone, plan, deploy);
  }
}

/** A push upgrades add-ons before the program runs, and the state does not show those that only Git manages. */
async function backUpBeforePush(run: StackRun, { mode }: EngineStack): Promise<void> {
  if (!run.plan) return;
  const { phase, tracker, context } = run;
  run.begin("backing up");
  await backUpBeforeUpgrades(run.plan, run.objectsBeforePush, {
    mode,
    deployed: await readerOf(context.engine)(run.stack),
    upgradeBackups: upgradeBackupsOf(run),
    progress: (text) => run.tracker.show(text),
    warn: (text) => run.outcome.warnings.push(text),
  });
  run.returnTo(phase, tracker);
}

async function checkAccess(run: StackRun, clone: Clone, changes: FileChanges): Promise<void> {
  const { display, options } = run.context;
  await clone.requireWritable(changes, await commitMessage(run));
  const warning = await warnOfTrial(run, clone);
  if (!warning) return;
  const print = async (): Promise<void> => options.announce?.([`${run.stack}: warning: ${warning}`]);
  await (display.pause?.(print) ?? print());
}

async function warnOfTrial({ context, stack, outcome }: StackRun, clone: Clone): Promise<string | undefined> {
  const warning = await trialWarning(context.engine.folders.project, stack, clone);
  if (warning) outcome.warnings.push(warning);
  return warning;
}

/** Waits until the cluster runs what Git has, and deploys what had to wait for that. */
async function finish(run: StackRun, clone: Clone, plan: RenderPlan, deploy: Deploy): Promise<void> {
  const { outcome, context } = run;
  await waitForSync(run, clone, { folders: plan.part.folders, read: [], applied: filesOnlyInGit(plan), leaving: [] });
  await waitForClusters(run, plan);
  const current = await context.engine.openOrCreate(run.stack);
  if (await hasWorkFromGit(run, current)) {
    run.earlierChanges = run.changes;
    const { result } = outcome;
    delete outcome.upToDate;
    await deploy(current);
    if (result === "changed") outcome.result = result;
    await waitForClusters(run, plan);
  }
  await waitForAddons(run, current, plan);
}

/** Returns the changes to push before and after `up`. @throws Error if a guard of `render` refuses them */
async function render(run: StackRun, stack: EngineStack, clone: Clone): Promise<PushPlan> {
  const { request, plan: undecided, warnings } = await planClone(run, clone);
  const { engine, selection } = run.context;
  const deployed = await readerOf(engine)(run.stack);
  const plan = await withoutDecisions(run, undecided, deployed);
  const wanted = changesIn(clone.folder, plan.part);
  const isMove = changesSource(plan, deployed);
  const isRead = hasEngine(stack) && !isMove;
  const kubeconfig = hasEngine(stack) ? deployed.kubeconfig?.() : undefined;
  const misplaced =
    sharedFolderProblem(run.stack, selection.files.clusters, clone.remote, [...wanted.keys()]) ??
    (kubeconfig && (await missingFilesProblem(plan, clone.folder, kubeconfig, isMove)));
  if (misplaced) throw new Error(misplaced);
  const user = { ...userOf(run.context), signal: run.context.options.stop.run };
  const left =
    isMove &&
    run.plan &&
    (await leftFilesProblem(
      { ...plan, config: run.plan.config },
      deployed,
      clone.folder,
      (remote, work) => withClone(remote, ({ folder }) => work(folder), user),
      (effects) => {
        run.announcedInGit = effects;
      },
    ));
  if (left) throw new Error(left);
  stack.caller.checksRepository = true;
  if (wanted.size === 0) return { plan, before: wanted, after: wanted, kept: [], isRead, unchecked: [] };
  const guarded = { ...plan, unapplied: await unappliedFiles(plan, deployed) };
  const charts = await checkCharts(request, engine.folders.project, guarded);
  const rendered = renderStack(request, engine.folders.project, guarded, warnings, charts.refusals);
  const used = await usedObjectsVerdict(plan, deployed, engine.folders.project, (text) =>
    run.outcome.warnings.push(text),
  );
  const problem = reasonsIn([
    ...(await prunedDataVerdicts(plan, wanted, deployed)),
    used,
    await hazardsVerdict(plan, deployed),
  ]);
  if (problem) throw new Error(problem);
  const steps = deployed.hasSecrets ? announcedInFiles(plan, plan.earlier) : [];
  run.announcedInGit = [...run.announcedInGit.filter(({ kind }) => kind === "prune"), ...steps];
  if (steps.length > 0) run.objectsBeforePush = Object.values(plan.earlier).flatMap(objectsIn);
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
  return { plan, before, after, kept, isRead, unchecked: charts.unchecked.filter(({ source }) => source === "git") };
}

/**
 * Only the repository shows what Git has delivered, and only the state shows the rest.
 * @throws Error with the open decisions of both, except in a preview, which has already listed those of the state
 */
async function withoutDecisions(
  { stack, context, outcome }: StackRun,
  { decisions = [], ...plan }: RenderPlan,
  deployed: Deployed,
): Promise<RenderPlan> {
  if (decisions.length === 0) return plan;
  const ofState = checkCluster(stack, context.selection.files, { deployed }).plan;
  const others = decisions.filter(({ risk }) => !ofState?.decisions?.some((other) => other.risk === risk));
  const ofGit = decisionsProblem(stack, { decisions: others });
  if (context.request.verb === "preview") {
    if (ofGit) outcome.warnings.push(ofGit);
    return plan;
  }
  const listed =
    (await previewedDecisions(stack, context, false)) ??
    decisionsProblem(stack, await withLiveDecisions(context, ofState, deployed));
  enforceGuard("open-decisions", [listed, ofGit].filter(Boolean).join("\n"));
  return plan;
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
  const warnings = await protectClaims(cluster, releases, await readerOf(run.context.engine)(run.stack));
  run.outcome.warnings.push(...warnings);
}

function stopWithoutAnswer(reason: string): never {
  throw new Error(`${reason}; nothing was pushed. If \`up\` must repair the cluster, first run it without --push`);
}

async function commitMessage({ context, stack }: StackRun): Promise<string> {
  const { code, stdout } = await gitInSite(context.engine.folders.project, ["rev-parse", "HEAD"]);
  // The repository can be the site itself, whose workflow must not start again.
  return `Render ${stack} [skip ci]${code === 0 ? `\n\nOrrery-Source: ${stdout.trim()}` : ""}`;
}

async function push(run: StackRun, clone: Clone, changes: FileChanges, folders: string[]): Promise<void> {
  run.begin("pushing");
  const commit = await clone.push(changes, await commitMessage(run), folders);
  const { git } = run.outcome;
  if (!git) return;
  git.pushed.push({ commit, files: [...changes.keys()] });
  git.outdated = git.outdated.filter((path) => !changes.has(path));
  const warning = git.pushed.length === 1 && (await pullWarning(run.context.engine.folders.project, clone));
  if (warning) run.outcome.warnings.push(warning);
}

/**
 * Returns whether a second `up` is needed after the sync: control planes wait for their replacement, or the first `up`
 * has skipped data or clusters that Git had not created yet.
 */
async function hasWorkFromGit(run: StackRun, stack: EngineStack): Promise<boolean> {
  if (!run.plan || !dependsOnGit(run.plan)) return false;
  return (await awaitsGit(stack)) || (await waitsOf(run, stack))?.length !== 0;
}
