import { existsSync } from "node:fs";
import { netbootServers } from "../../config/netboot.ts";
import { sharedStack } from "../../stacks/names.ts";
import { resolveBackend } from "../backend/relative-paths.ts";
import { type FleetRequest, fleetCommand, type Verb } from "../command-line/arguments.ts";
import { backendFolder } from "../engine/cli.ts";
import { Engine, type EngineEnvironment } from "../engine/engine.ts";
import { copyStackFiles } from "../engine/work-copy.ts";
import { openLabSession } from "../lab/session.ts";
import type { LineResult } from "../progress/display.ts";
import { type Folders, foldersOf, projectFolder } from "../project/folders.ts";
import { downstreamMovesOf, movesOf } from "../summary/moves.ts";
import { destroy } from "./destroy.ts";
import { failureOf } from "./failure.ts";
import { countChanges, describeChanges, type FleetOutcome, type StackOutcome } from "./outcome.ts";
import { preview } from "./preview.ts";
import { orderOf, runSteps, type Steps } from "./schedule.ts";
import { select } from "./stack-selection.ts";
import { status } from "./status.ts";
import type { Stop } from "./stop.ts";
import { up } from "./up.ts";
import { type Context, type RunOptions, Work } from "./work.ts";

const verbs: Record<Verb, (work: Work) => Promise<void>> = { up, preview, destroy, status };

/**
 * Executes a request.
 * @returns undefined if the user did not confirm it
 * @throws UsageError or ConfigError before anything is started
 */
export async function runFleet(request: FleetRequest, options: RunOptions): Promise<FleetOutcome | undefined> {
  const startedMs = performance.now();
  const project = projectFolder(request);
  const folders = foldersOf(project, request.lab);
  const { source, selection, warnings } = selectFrom(options.stackFiles ?? project, request, folders);
  if (request.verb === "destroy" && !request.yes && !(await (options.confirm?.(selection.stacks) ?? true))) {
    return undefined;
  }
  copyStackFiles(folders, request.lab, source);
  if (!request.lab) await resolveBackend(folders);
  let lab: ReturnType<typeof openLabSession> | undefined;
  const environment = async (): Promise<EngineEnvironment> => {
    if (!request.lab) return { env: {} };
    lab ??= openLabSession(folders, selection.files, options);
    return lab;
  };
  await environment();
  const steps = orderOf(request.verb, selection.stacks);
  const display = options.display(steps.flat());
  try {
    const stateFolder = request.lab ? folders.state : await backendFolder(folders.work);
    const { files } = selection;
    const engine = new Engine(folders, environment, { unprotected: request.lab, files });
    const stacks = await workOn(steps, {
      skipUpToDate: true,
      previewFirst: true,
      ...options,
      request,
      selection,
      folders,
      engine,
      display,
      stateFolder,
    });
    for (const stack of stacks) stack.warnings.push(...warnings);
    return {
      verb: request.verb,
      lab: request.lab,
      ...(request.folder === undefined ? {} : { folder: request.folder }),
      ...(request.only ? { only: true as const } : {}),
      ok: stacks.every(({ result }) => result !== "failed" && result !== "skipped"),
      seconds: (performance.now() - startedMs) / 1000,
      stacks,
      state: stateFolder,
    };
  } finally {
    await display.close();
    await (await lab?.catch(() => undefined))?.close();
  }
}

/**
 * Selects the stacks of a request. If the stack files are invalid, clusters can still be destroyed with those of the last
 * run. To destroy `shared`, the files of all its clusters are required.
 */
function selectFrom(source: string, request: FleetRequest, { work }: Folders) {
  try {
    return { source, selection: select(source, request), warnings: [] };
  } catch (error) {
    const { verb, stacks } = request;
    if (verb !== "destroy" || stacks.length === 0 || stacks.includes(sharedStack) || !existsSync(work)) throw error;
    try {
      const warnings = ["the stack files are invalid or missing, so those of the last run were used"];
      return { source: work, selection: select(work, request), warnings };
    } catch {
      throw error;
    }
  }
}

async function workOn(steps: Steps, context: Context): Promise<StackOutcome[]> {
  const works = new Map(steps.flat().map((stack) => [stack, new Work(stack, context)]));
  await runSteps(
    steps,
    context.request.parallel,
    (stack) => workOnStack(works.get(stack) as Work),
    (stack, causes) => {
      const { outcome } = works.get(stack) as Work;
      outcome.result = "skipped";
      outcome.skipped = skipReason(causes, context.stop);
      context.display.finish(stack, { kind: "skipped", text: `skipped, ${outcome.skipped}` });
    },
    (stack) => (context.request.verb === "up" ? netbootServers(stack, context.selection.files.clusters) : []),
  );
  return [...works.values()].map(({ outcome }) => outcome);
}

function skipReason(causes: string[], stop: Stop): string {
  if (stop.run.aborted) return "because the run was interrupted";
  if (causes.includes(sharedStack)) return `because ${sharedStack} failed`;
  return `because ${causes.join(", ")} could not be destroyed`;
}

async function workOnStack(work: Work): Promise<boolean> {
  const { outcome, context, stack } = work;
  const startedMs = performance.now();
  try {
    context.stop.run.throwIfAborted();
    await verbs[context.request.verb](work);
    await context.afterStack?.(work);
  } catch (error) {
    outcome.result = "failed";
    outcome.failure = failureOf(error, {
      during: work.phase,
      tracker: work.tracker,
      touched: work.touched,
      command: retryCommand(work),
      restore: fleetCommand("restore", [stack, "--from <snapshot>"], { ...context.request, only: false }),
      interrupted: context.stop.run.aborted,
    });
  }
  outcome.seconds = (performance.now() - startedMs) / 1000;
  const { verb } = context.request;
  if (work.touched || verb === "preview") outcome.changes = work.changes;
  if (verb === "preview" && work.tracker.upgrade) outcome.upgrade = work.tracker.upgrade;
  if (verb !== "destroy") {
    const own = movesOf(stack, outcome.changes, context.selection.plans[stack]?.addons ?? []);
    outcome.moves = [...own, ...downstreamMovesOf(stack, outcome.changes)];
  }
  outcome.warnings.unshift(...work.warnings);
  context.display.finish(stack, lineOf(outcome));
  return outcome.result !== "failed";
}

/**
 * Returns the command that continues after a failure. If `shared` failed, it includes the clusters that were skipped.
 */
function retryCommand({ stack, context: { request, command } }: Work): string {
  if (command !== undefined) return command;
  const builds = request.verb === "up" || request.verb === "preview";
  const all = stack === sharedStack && builds && !request.only;
  return fleetCommand(request.verb, all ? request.stacks : [stack], request);
}

function lineOf(outcome: StackOutcome): LineResult {
  const { result, changes, skipped, failure } = outcome;
  if (result === "failed") {
    return { kind: "failed", text: `${failure?.interrupted ? "interrupted" : "failed"} while ${failure?.during}` };
  }
  if (result === "skipped") return { kind: "skipped", text: `skipped, ${skipped}` };
  const texts: Partial<Record<StackOutcome["result"], string>> = {
    unchanged: outcome.upToDate ? "no changes since the last up" : "no changes",
    absent: "not deployed",
    shown: "found",
    planned: describeChanges(outcome),
    changed: describeChanges(outcome),
  };
  return { kind: "done", text: texts[result] ?? countChanges(changes) };
}
