import { orrery } from "../../../config/command-name.ts";
import type { Release } from "../../../config/shared.ts";
import type { Deployed } from "../../../model/facts.ts";
import { refusalOf } from "../../../operations/conditions/table.ts";
import { versionsInState } from "../../../program/guards/upgrades/irreversible-steps.ts";
import { announcedSteps } from "../../../program/guards/upgrades/upgrade-notes.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { waitingFor } from "../../../program/staging/soak-time.ts";
import { releaseProblem } from "../../../program/staging/staging-health.ts";
import { NotDeployed } from "../../backend/missing-stack.ts";
import { ClusterState } from "../../cluster-state/cluster-state.ts";
import { select } from "../../cluster-state/stack-selection.ts";
import { type RunRequest, type UpgradeRequest, UsageError } from "../../command-line/arguments.ts";
import { withChangedStackFiles } from "../../engine/work-copy.ts";
import type { RunOptions } from "../../progress/run-options.ts";
import { Tracker } from "../../progress/tracker.ts";
import { foldersOf, projectFolder } from "../../project/folders.ts";
import { deployedOf } from "../../state/deployed.ts";
import { failureOf } from "../../summary/failure.ts";
import type { RunOutcome, StackOutcome } from "../../summary/outcome.ts";
import type { ClusterSummary } from "../../summary/stack-summary.ts";
import { runRequest } from "../run.ts";
import { status } from "../status/status.ts";
import { runningRelease } from "./running-versions.ts";
import { type ReleaseVersions, remainingPath } from "./upgrade-path.ts";
import { changesFor, releaseFor, withWaitingCharts } from "./upgrade-release.ts";

/** The cluster before the first step. */
interface Start {
  /** Outcome of `status` for the cluster, and for the one that its `after` names. */
  status: RunOutcome | undefined;
  /** Has the versions that the cluster keeps from its state. */
  plan: ClusterPlan;
  deployed: Deployed;
  /** Release with the versions that the nodes run. */
  running?: Deployed["release"];
  /** Describes an add-on or a health check that fails in the cluster that `after` names. */
  failing?: string;
}

/**
 * Upgrades a cluster to the release in its stack file, through all minor versions in between. Each step is an `up`
 * with a separate release, which is not written to the stack files. After an interruption, the same command continues.
 * @param report receives each step before it starts
 * @returns the outcome of the last step that ran
 * @throws UsageError or ConfigError before anything is started
 */
export async function runUpgrade(
  request: UpgradeRequest,
  options: RunOptions,
  report: (step: string) => void,
): Promise<RunOutcome | undefined> {
  const { stack } = request;
  const project = projectFolder(request);
  const up: RunRequest = { ...request, verb: "up", stacks: [stack] };
  const { files, plans } = select(project, up);
  const plan = plans[stack];
  if (!plan) throw new UsageError(`unknown cluster "${stack}"; available: ${Object.keys(files.clusters).join(", ")}`);
  const target = plan.facts.release;
  const { after, soak = "0m", rollout } = files.clusters[stack] ?? {};
  const command = orrery(`upgrade ${stack}`);

  // Read and check.
  const start = await readStart(request, options, plan, after);
  if (!start.status?.ok) return start.status;
  const refused = refusedOutcome(start.status, stack, command);
  if (refused) return refused;
  const { release: stored, upgradingTo } = deployedSummary(start.status, stack);
  const reasonToWait =
    after === undefined
      ? undefined
      : predecessorProblem(after, soak, target, outcomeOf(start.status, after)?.summary, start.failing);

  // Plan the steps.
  const path = remainingPath(stored, start.running ?? stored, target, upgradingTo);
  if (rollout?.canaries?.length) requireSingleStep(path);
  const announced = announcedSteps(start.plan, versionsInState(start.deployed)).map(({ text }) => text);
  const deployStep = upOfSteps(up, { ...options, command }, path, announced);

  for (const [index, step] of path.entries()) {
    // An interrupted step continues, so that all nodes run the same versions.
    const isStarted = step.talos === upgradingTo?.talos && step.kubernetes === upgradingTo.kubernetes;
    if (reasonToWait && !isStarted) throw new UsageError(reasonToWait);
    if (index === path.length - 1) break;
    const release = releaseFor(step, target, Object.values(files.shared.releases));
    report(describeStep(index + 1, path.length, release));
    const changes = changesFor(stack, withWaitingCharts(release, target, start, path.slice(0, index + 1)));
    const outcome = await withChangedStackFiles(foldersOf(project, request.lab), changes, deployStep);
    if (!outcome?.ok) return outcome;
  }
  // The last step deploys the stack files as they are.
  report(describeStep(path.length, path.length, target));
  return deployStep();
}

/** @param after cluster that gets new releases first */
async function readStart(
  request: UpgradeRequest,
  options: RunOptions,
  plan: ClusterPlan,
  after: string | undefined,
): Promise<Start> {
  const { stack } = request;
  const target = plan.facts.release;
  const stacks = after === undefined ? [stack] : [stack, after];
  const start: Omit<Start, "status"> = { plan, deployed: deployedOf({}) };
  const outcome = await runRequest({ ...request, verb: "status", stacks }, options, async (run) => {
    await status(run);
    if (run.stack !== stack) return;
    const { engine } = run.context;
    start.plan = run.plan ?? plan;
    start.running = await runningRelease(engine, stack, target);
    start.deployed = deployedOf((await engine.readState(stack)) ?? {});
    // Check the staging cluster here. The intermediate upgrades run without `after`, so the program does not check it.
    const other = after !== undefined && (await engine.open(after));
    if (!other) return;
    start.failing = await releaseProblem(after, (await ClusterState.read(other)).deployed, start.deployed, target);
  });
  return { ...start, status: outcome };
}

function outcomeOf({ stacks }: RunOutcome, stack: string): StackOutcome | undefined {
  return stacks.find((each) => each.stack === stack);
}

/**
 * Returns the outcome of a failed `up` if a condition of the cluster forbids an upgrade. The program refuses it too, but
 * only after the first step has deployed the stack `shared`.
 */
function refusedOutcome(outcome: RunOutcome, stack: string, command: string): RunOutcome | undefined {
  const own = outcomeOf(outcome, stack);
  const refusal = refusalOf("upgrade", own?.conditions ?? []);
  if (!own || !refusal) return undefined;
  const context = { during: "planning", tracker: new Tracker(), touched: false, command, interrupted: false };
  const failed = { ...own, result: "failed" as const, warnings: [], failure: failureOf(refusal, context) };
  return { ...outcome, verb: "up", ok: false, stacks: [failed] };
}

/** @throws NotDeployed */
function deployedSummary(outcome: RunOutcome, stack: string): ClusterSummary {
  const summary = outcomeOf(outcome, stack)?.summary;
  if (summary?.kind === "cluster") return summary;
  throw new NotDeployed(`cluster "${stack}" is not deployed; to deploy it, run \`${orrery(`up ${stack}`)}\``);
}

/**
 * Returns a message if the cluster that gets new releases first has not run this one for long enough, or has nodes that
 * are not ready.
 * @param failing describes an add-on or a health check that fails there. @default none does
 */
export function predecessorProblem(
  after: string,
  soak: string,
  target: Release,
  summary: StackOutcome["summary"],
  failing?: string,
): string | undefined {
  const { release, nodes = [] } = summary?.kind === "cluster" ? summary : {};
  const unready = nodes
    .filter(({ state, offline }) => !offline && state !== "ready")
    .map(({ name, state }) => `${name} (${state})`);
  const reason =
    waitingFor(after, soak, target, release, Date.now()) ??
    (unready.length > 0 ? `nodes of cluster ${after} are not ready: ${unready.join(", ")}` : failing);
  return reason && `${reason}; remove \`after\` from the stack file to upgrade now`;
}

function requireSingleStep(path: ReleaseVersions[]): void {
  if (path.length === 1) return;
  throw new UsageError(
    `\`rollout.canaries\` would pause the first of ${path.length} steps; remove it, or change the release by one minor version and run \`up\``,
  );
}

function describeStep(step: number, steps: number, { talos, kubernetes, cilium }: ReleaseVersions): string {
  return `step ${step} of ${steps}: Talos ${talos}, Kubernetes ${kubernetes}, Cilium ${cilium}`;
}

/**
 * Returns the `up` for each step. Once the user has agreed to one step, the later ones do not ask.
 * @param announced what needs a preparation or cannot be undone in all steps together
 */
function upOfSteps(
  request: RunRequest,
  options: RunOptions,
  path: ReleaseVersions[],
  announced: string[],
): (stackFiles?: string) => Promise<RunOutcome | undefined> {
  let { yes } = request;
  const later = path.map(({ talos, kubernetes }) => `  Talos ${talos}, Kubernetes ${kubernetes}`);
  const heading = "These steps follow without a question. Each new version of Talos reboots all nodes:";
  const ask = async (lines: string[]): Promise<boolean> => {
    yes = await options.ask?.(later.length > 0 ? [...lines, heading, ...later, ...announced] : lines);
    return yes === true;
  };
  return (stackFiles) => {
    later.shift();
    return runRequest({ ...request, yes }, { ...options, stackFiles, ask: options.ask && ask });
  };
}
