import { existsSync } from "node:fs";
import { orrery } from "../../config/command-name.ts";
import { aboutStack } from "../../config/hint-context.ts";
import { stackFileName } from "../../config/load.ts";
import { netbootServers } from "../../config/netboot.ts";
import { describe } from "../../config/problems.ts";
import { failsPreview } from "../../model/preview-variables.ts";
import { pinCheckout } from "../../program/guards/checkout/compare-site.ts";
import { misspelledKeys } from "../../program/guards/settings/misspelled-keys.ts";
import { sharedStack } from "../../program/names.ts";
import { GitHistory } from "../../program/read/git-history.ts";
import { isRefused } from "../../program/summary/findings-text.ts";
import { downstreamMovesOf, movesOf } from "../../program/summary/moves.ts";
import { countChanges } from "../../program/summary/plan-text.ts";
import { plannedEffects } from "../../program/summary/planned-effects.ts";
import { setWaits } from "../../program/summary/reports.ts";
import { DamagedState } from "../backend/damaged-states.ts";
import { askedBackend } from "../backend/missing-stack.ts";
import { missingCluster } from "../cluster-state/program-clusters.ts";
import { orderOf, runSteps, type Steps } from "../cluster-state/schedule.ts";
import { select } from "../cluster-state/stack-selection.ts";
import type { RunRequest, Verb } from "../command-line/arguments.ts";
import { ConditionReader } from "../conditions/condition-reader.ts";
import { NotConfirmed } from "../confirmations/not-confirmed.ts";
import { readProgram } from "../context/read-program.ts";
import { withEngine } from "../context/with-engine.ts";
import type { LineResult } from "../progress/display.ts";
import type { RunOptions } from "../progress/run-options.ts";
import type { Stop } from "../progress/stop.ts";
import { findDownstream } from "../project/downstream-names.ts";
import { type Folders, foldersOf, lastingPath, projectFolder } from "../project/folders.ts";
import { ignoredWarnings, invalidFiles } from "../project/own-files.ts";
import { projectSettings } from "../project/project-settings.ts";
import { failureOf } from "../summary/failure.ts";
import { describeChanges, type RunOutcome, type StackOutcome } from "../summary/outcome.ts";
import { deploySteps } from "./deploy-steps.ts";
import { destroy } from "./destroy.ts";
import { checkNewClusters } from "./new-clusters.ts";
import { addReports, preview } from "./preview.ts";
import { type RunContext, StackRun } from "./stack-run.ts";
import { status } from "./status/status.ts";
import { addStoredClusters } from "./stored-selection.ts";
import { up } from "./up.ts";
import { addVerdicts } from "./verdicts.ts";

const notConfirmed = "because the changes were not confirmed";

/** The steps of a command for one stack. */
type StackSteps = (run: StackRun) => Promise<void>;

const verbs: Record<Verb, StackSteps> = { up, preview: previewWithFeatures, destroy, status };

/**
 * Executes a request: reads and checks the stack files, opens the backend, and runs the steps for each stack.
 * @param stackSteps @default those of the request's verb
 * @returns undefined if the user did not confirm it
 * @throws UsageError or ConfigError before anything is started
 */
export async function runRequest(
  request: RunRequest,
  options: RunOptions,
  stackSteps: StackSteps = verbs[request.verb],
): Promise<RunOutcome | undefined> {
  const startedMs = performance.now();
  const project = projectFolder(request);
  const folders = foldersOf(project, request.lab);
  if (request.verb !== "status" && !options.stackFiles) await readProgram(request, request.stacks);
  const { source, selection, warnings } = selectFrom(request, options, folders);
  if (request.verb === "destroy" && !request.yes && !(await (options.confirm?.(selection.stacks) ?? true))) {
    return undefined;
  }
  const git = request.verb === "up" ? await pinCheckout(project, selection.stacks) : new GitHistory(project);
  const sources = { source, git, files: selection.files, pinsFiles: true, onlyReads: request.verb === "status" };
  const skipped = invalidFiles(folders, selection.ignored);
  return withEngine(request, { ...options, ...sources, skipped }, async (engine) => {
    // A problem of the backend ends the command, instead of failing each stack.
    await engine.connect();
    if (request.verb === "up" || request.verb === "preview") await checkNewClusters(engine, selection);
    if (request.verb === "status") await addStoredClusters(engine, selection, request.stacks);
    const order = orderOf(request.verb, selection.stacks);
    const display = options.display(order.flat());
    try {
      const state = await engine.backendFolder();
      const settings = { skipUpToDate: true, previewFirst: true, ...options };
      const conditions = new ConditionReader(engine, selection.files.shared.proxmox);
      const context = { request, options: settings, selection, engine, display, conditions };
      const stacks = await runStacks(order, context, stackSteps);
      for (const stack of stacks) stack.warnings.push(...warnings);
      stacks[0]?.warnings.push(...ignoredWarnings(selection.ignored));
      stacks.find(({ stack }) => stack === sharedStack)?.warnings.push(...selection.skipped);
      if (request.verb === "up" || request.verb === "preview") warnOfMisspelledKeys(project, stacks);
      return await runOutcome(context, project, { seconds: (performance.now() - startedMs) / 1000, stacks, state });
    } finally {
      await display.close();
    }
  });
}

/** Adds each warning about a misspelled key to the stack whose file has the key, or else to the first stack. */
function warnOfMisspelledKeys(project: string, stacks: StackOutcome[]): void {
  for (const problem of misspelledKeys(project, projectSettings(project).name)) {
    const own = stacks.find(({ stack }) => stackFileName(stack) === problem.file);
    const isReported = own?.warnings.some((text) => text.startsWith(`${problem.path} is ignored`));
    if (!isReported) (own ?? stacks[0])?.warnings.push(describe(problem));
  }
}

async function previewWithFeatures(run: StackRun): Promise<void> {
  await preview(run);
  for (const steps of deploySteps()) await steps.afterPreview?.(run);
}

async function runOutcome(
  { request, engine }: RunContext,
  project: string,
  results: Pick<RunOutcome, "seconds" | "stacks" | "state">,
): Promise<RunOutcome> {
  const { stacks } = results;
  for (const { summary } of stacks) {
    if (summary?.kind !== "cluster") continue;
    summary.kubeconfig = lastingPath(summary.kubeconfig);
    summary.talosconfig = lastingPath(summary.talosconfig);
  }
  const outcome: RunOutcome = {
    verb: request.verb,
    lab: request.lab,
    ...(request.folder === undefined ? {} : { folder: request.folder }),
    ...(request.only ? { only: true as const } : {}),
    ok:
      stacks.every(({ result }) => result !== "failed" && result !== "skipped") &&
      !stacks.flatMap(({ verdicts = [] }) => verdicts).some((verdict) => failsPreview(verdict, request.failOnRefusal)),
    ...results,
    state: results.state && lastingPath(results.state),
    ...(!request.lab && stacks.some(({ result }) => result === "absent") && { backend: await askedBackend(project) }),
  };
  for (const steps of deploySteps()) await steps.afterRun?.(outcome, engine);
  return outcome;
}

/**
 * Selects the stacks of a request. If the stack files are invalid, clusters can still be destroyed with those of the last
 * run. To destroy `shared`, the files of all its clusters are required.
 */
function selectFrom(request: RunRequest, options: RunOptions, { project, work }: Folders) {
  const source = options.stackFiles ?? project;
  const destroysClusters =
    request.verb === "destroy" && request.stacks.length > 0 && !request.stacks.includes(sharedStack);
  try {
    const readsStates = request.verb === "status";
    // The status of a downstream cluster is part of that of its management cluster.
    const stacks = request.stacks.map((name) => (readsStates && findDownstream(source, name)?.stack) || name);
    const purpose = readsStates ? "read" : destroysClusters ? "rescue" : options.purpose;
    return { source, selection: select(source, { ...request, stacks, readsStates, purpose }), warnings: [] };
  } catch (error) {
    if (!destroysClusters || !existsSync(work)) throw error;
    try {
      const warnings = ["the stack files are invalid or missing, so those of the last run were used"];
      return { source: work, selection: select(work, request), warnings };
    } catch {
      throw error;
    }
  }
}

async function runStacks(order: Steps, context: RunContext, stackSteps: StackSteps): Promise<StackOutcome[]> {
  const runs = new Map(order.flat().map((stack) => [stack, new StackRun(stack, context)]));
  await runSteps(
    order,
    context.request.parallel,
    (stack) => aboutStack({ name: stack }, () => runStack(runs.get(stack) as StackRun, stackSteps)),
    (stack, causes) => {
      const { outcome } = runs.get(stack) as StackRun;
      outcome.result = "skipped";
      const isDeclined = runs.get(sharedStack)?.outcome.skipped === notConfirmed;
      outcome.skipped = isDeclined ? notConfirmed : skipReason(causes, context.options.stop);
      context.display.finish(stack, { kind: "skipped", text: `skipped, ${outcome.skipped}` });
    },
    (stack) => (context.request.verb === "up" ? netbootServers(stack, context.selection.files.clusters) : []),
  );
  return [...runs.values()].map(({ outcome }) => outcome);
}

function skipReason(causes: string[], stop: Stop): string {
  if (stop.run.aborted) return "because the run was interrupted";
  if (causes.includes(sharedStack)) return `because ${sharedStack} failed`;
  return `because ${causes.join(", ")} could not be destroyed`;
}

/** Returns false if the stacks that depend on this one must be skipped. */
async function runStack(run: StackRun, stackSteps: StackSteps): Promise<boolean> {
  const { outcome, context, stack } = run;
  const startedMs = performance.now();
  try {
    run.stopped.throwIfAborted();
    await stackSteps(run);
  } catch (error) {
    await addFailure(run, error);
  }
  outcome.seconds = (performance.now() - startedMs) / 1000;
  addChangesAndWarnings(run);
  context.display.finish(stack, lineOf(outcome));
  return outcome.result !== "failed" && outcome.skipped !== notConfirmed;
}

async function addFailure(run: StackRun, error: unknown): Promise<void> {
  const { outcome, context, stack } = run;
  const restore = orrery(`restore ${stack} --from <snapshot>`);
  const [damage] = run.touched ? await context.engine.damagedStates(stack) : [];
  const failure = failureOf(error, {
    damaged: damage && new DamagedState(damage),
    during: run.phase,
    tracker: run.tracker,
    touched: run.touched || Boolean(outcome.git?.pushed.length),
    isDestroy: context.request.verb === "destroy",
    command: retryCommand(run),
    restore,
    interrupted: run.stopped.aborted,
    stopReason: run.stopped.reason,
  });
  if (error instanceof NotConfirmed) Object.assign(outcome, { result: "skipped", skipped: notConfirmed });
  else Object.assign(outcome, { result: "failed", failure });
}

/** Adds what the engine and the program have reported to the outcome, even after a failure. */
function addChangesAndWarnings(run: StackRun): void {
  const { outcome, context, stack } = run;
  const { verb } = context.request;
  if (run.touched || verb === "preview") outcome.changes = run.changes;
  const { charts } = run;
  if (charts.length > 0 && (verb === "preview" || outcome.result === "changed")) outcome.charts = charts;
  if (outcome.result === "changed" && run.fixes.length > 0) outcome.fixes = run.fixes;
  if (verb === "preview") addReports(run);
  else if (run.tracker.warningsWith("refused-plan").length > 0) addVerdicts(outcome, run.tracker.reported);
  if (verb === "up") setWaits(outcome, run.reportedWarnings);
  if (verb !== "preview" && verb !== "destroy" && (run.touched || outcome.git?.pushed.length)) addEffects(run);
  if (verb !== "destroy") {
    const own = movesOf(stack, outcome.changes, run.plan?.addons ?? []);
    outcome.moves = [...own, ...downstreamMovesOf(stack, outcome.changes)];
  }
  outcome.warnings.unshift(...run.warnings);
  if (missingCluster(context.engine.folders.project, stack)) outcome.definedByProgram = true;
}

/** Adds what a deployment was planned to do. Without a preview, only the program's warnings tell that. */
function addEffects({ outcome, reportedWarnings: warnings, plannedEffects: planned }: StackRun): void {
  const all = planned ?? plannedEffects(outcome, { changes: new Map(), warnings });
  const effects = all.filter(({ kind }) => kind !== "refusal");
  if (effects.length > 0) outcome.effects = effects;
}

/**
 * Returns the command that continues after a failure. If `shared` failed, it includes the clusters that were skipped.
 */
function retryCommand({ stack, command, context: { request } }: StackRun): string {
  if (command !== undefined) return command;
  const builds = request.verb === "up" || request.verb === "preview";
  const all = stack === sharedStack && builds && !request.only;
  // Without the refresh, the command would report no changes.
  const refresh = request.refresh ? ["--refresh"] : [];
  const only = request.only ? ["--only"] : [];
  return orrery(
    [request.verb, ...(all ? request.stacks : [stack]), ...refresh, ...only, ...(request.push ? ["--push"] : [])].join(
      " ",
    ),
  );
}

function lineOf(outcome: StackOutcome): LineResult {
  const { result, changes, skipped, failure } = outcome;
  if (isRefused(outcome)) return { kind: "failed", text: "refused" };
  if (result === "failed") {
    return { kind: "failed", text: `${failure?.interrupted ? "interrupted" : "failed"} while ${failure?.during}` };
  }
  if (result === "skipped") return { kind: "skipped", text: `skipped, ${skipped}` };
  if (outcome.health)
    return {
      kind: (outcome.health.overall ?? outcome.health.state) === "healthy" ? "done" : "failed",
      text: outcome.health.text,
    };
  const texts: Partial<Record<StackOutcome["result"], string>> = {
    unchanged: outcome.upToDate ? "no changes since the last up" : "no changes",
    absent: "not deployed",
    shown: "found",
    planned: describeChanges(outcome),
    changed: describeChanges(outcome),
  };
  return { kind: "done", text: texts[result] ?? countChanges(changes) };
}
