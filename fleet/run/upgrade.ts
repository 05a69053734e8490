import { withoutUndefined } from "../../catalogue/merge.ts";
import { orrery } from "../../config/command-name.ts";
import { compareVersions, minorNumber, minorOf } from "../../config/compatibility.ts";
import { isObject } from "../../config/is-object.ts";
import { clusterKey, sharedKey, stackFileName } from "../../config/load.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { Release } from "../../config/shared.ts";
import type { ClusterRelease, Deployed, Versions } from "../../facts/facts.ts";
import { refusalOf } from "../../operations/conditions/table.ts";
import { startedIn, withStarted } from "../../stacks/charts/started-defaults.ts";
import { storedCharts } from "../../stacks/charts/stored-charts.ts";
import { announcedSteps } from "../../stacks/checks/announced-steps.ts";
import { versionsInState } from "../../stacks/checks/irreversible-steps.ts";
import { waitingFor } from "../../stacks/checks/soak-time.ts";
import { releaseProblem } from "../../stacks/checks/staging-health.ts";
import { sharedStack } from "../../stacks/names.ts";
import { NotDeployed } from "../backend/asked-backend.ts";
import { type FleetRequest, type UpgradeRequest, UsageError } from "../command-line/arguments.ts";
import { withChangedStackFiles } from "../engine/work-copy.ts";
import { ClusterPicture } from "../picture/cluster-picture.ts";
import { select } from "../picture/stack-selection.ts";
import type { RunOptions } from "../progress/run-options.ts";
import { Tracker } from "../progress/tracker.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";
import { deployedOf } from "../state/deployed.ts";
import { failureOf } from "../summary/failure.ts";
import type { FleetOutcome, StackOutcome } from "../summary/outcome.ts";
import { runFleet } from "./run.ts";
import { runningRelease } from "./running-versions.ts";
import { status as readStatus } from "./status.ts";
import { chartsOfStep } from "./upgrade-charts.ts";
import { type ReleaseVersions, upgradePath } from "./upgrade-path.ts";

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
): Promise<FleetOutcome | undefined> {
  const project = projectFolder(request);
  const fleet: FleetRequest = { ...request, verb: "up", stacks: [request.stack] };
  const { files, plans } = select(project, fleet);
  const { shared, clusters } = files;
  const plan = plans[request.stack];
  const { after, soak = "0m", rollout } = clusters[request.stack] ?? {};
  const target = plan?.facts.release;
  if (!plan || !target)
    throw new UsageError(`unknown cluster "${request.stack}"; available: ${Object.keys(clusters).join(", ")}`);
  const stacks = after === undefined ? [request.stack] : [request.stack, after];
  let running: Deployed["release"];
  let deployed = deployedOf({});
  let failing: string | undefined;
  let withState = plan;
  const status = await runFleet({ ...fleet, verb: "status", stacks }, options, async (run) => {
    await readStatus(run);
    const [{ stack }, { engine }] = [run, run.fleet];
    if (stack !== request.stack) return;
    withState = run.plan ?? plan;
    running = await runningRelease(engine, stack, target);
    deployed = deployedOf((await engine.readState(stack)) ?? {});
    // Check the staging cluster here. The intermediate upgrades run without `after`, so the program does not check it.
    const other = after !== undefined && (await engine.open(after));
    if (other) failing = await releaseProblem(after, (await ClusterPicture.read(other)).deployed, deployed, target);
  });
  const [summary, predecessor] = stacks.map((stack) => status?.stacks.find((each) => each.stack === stack)?.summary);
  if (!status?.ok) return status;
  // The first step would deploy the stack `shared` before the program of the cluster refuses.
  const own = status.stacks.find(({ stack }) => stack === request.stack);
  const refusal = refusalOf("upgrade", own?.conditions ?? []);
  const command = orrery(`upgrade ${request.stack}`);
  if (own && refusal) {
    const context = { during: "planning", tracker: new Tracker(), touched: false, command, interrupted: false };
    const failed = { ...own, result: "failed" as const, warnings: [], failure: failureOf(refusal, context) };
    return { ...status, verb: "up", ok: false, stacks: [failed] };
  }
  if (summary?.kind !== "cluster") {
    const up = orrery(`up ${request.stack}`);
    throw new NotDeployed(`cluster "${request.stack}" is not deployed; to deploy it, run \`${up}\``);
  }
  const problem = after === undefined ? undefined : predecessorProblem(after, soak, target, predecessor, failing);

  const { release: before, upgradingTo } = summary;
  const path = remainingPath(before, running ?? before, target, upgradingTo);
  if (path.length > 1 && rollout?.canaries?.length) {
    throw new UsageError(
      `\`rollout.canaries\` would pause the first of ${path.length} steps; remove it, or change the release by one minor version and run \`up\``,
    );
  }
  const announced = announcedSteps(withState, versionsInState(deployed)).map(({ text }) => text);
  const run = upOfSteps(fleet, { ...options, command }, path, announced);
  for (const [index, step] of path.entries()) {
    // An interrupted step continues, so that all nodes run the same versions.
    const isStarted = step.talos === upgradingTo?.talos && step.kubernetes === upgradingTo.kubernetes;
    if (problem && !isStarted) throw new UsageError(problem);
    const isLast = index === path.length - 1;
    const release = isLast ? target : releaseFor(step, target, Object.values(shared.releases));
    report(
      `step ${index + 1} of ${path.length}: Talos ${release.talos}, Kubernetes ${release.kubernetes}, Cilium ${release.cilium}`,
    );
    if (isLast) return run();
    const charts = chartsOfStep(withState, storedCharts(deployed), path.slice(0, index + 1));
    // Like named charts, new defaults and images wait for the last step.
    const { defaults, imageTags } = withStarted<Partial<Release>>(deployed.release ?? {}, startedIn(deployed), target);
    const changes = changesFor(request.stack, { ...release, charts, defaults, imageTags });
    const outcome = await withChangedStackFiles(foldersOf(project, request.lab), changes, run);
    if (!outcome?.ok) return outcome;
  }
  return undefined;
}

/**
 * Returns the `up` for each step. Once the user has agreed to one step, the later ones do not ask.
 * @param announced what needs a preparation or cannot be undone in all steps together
 */
function upOfSteps(
  request: FleetRequest,
  options: RunOptions,
  path: ReleaseVersions[],
  announced: string[],
): (stackFiles?: string) => Promise<FleetOutcome | undefined> {
  let { yes } = request;
  const later = path.map(({ talos, kubernetes }) => `  Talos ${talos}, Kubernetes ${kubernetes}`);
  const heading = "These steps follow without a question. Each new version of Talos reboots all nodes:";
  const ask = async (lines: string[]): Promise<boolean> => {
    yes = await options.ask?.(later.length > 0 ? [...lines, heading, ...later, ...announced] : lines);
    return yes === true;
  };
  return (stackFiles) => {
    later.shift();
    return runFleet({ ...request, yes }, { ...options, stackFiles, ask: options.ask && ask });
  };
}

type Start = Versions & { cilium?: string };

/** Begins with what the nodes run, unless they are within a step. It can have upgraded all nodes, but not the add-ons. */
function remainingPath(stored: Start, running: Start, target: Release, started?: Versions): ReleaseVersions[] {
  const from = ({ talos, kubernetes, cilium = target.cilium }: Start) =>
    upgradePath({ talos, kubernetes, cilium }, target);
  const isInStep = (["talos", "kubernetes"] as const).every((part) => {
    const [before, now] = [minorNumber(stored[part]), minorNumber(running[part])];
    if (started) return minorNumber(started[part]) - before <= 1 && now <= minorNumber(started[part]);
    // A killed run may not have recorded its step.
    return now >= before && compareVersions(running[part], (from(stored)[0] ?? target)[part]) <= 0;
  });
  return from(isInStep ? stored : running);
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

/**
 * The release of a step. An Image Factory has extensions for every Talos version. For images from the imager, a release
 * in the stack file must list them.
 */
function releaseFor(step: ReleaseVersions, target: Release, releases: Release[]): Release {
  if (target.image.source === "factory" || step.talos === target.talos) return { ...target, ...step };
  const minor = minorOf(step.talos);
  const own = releases.find((release) => minorOf(release.talos) === minor);
  if (own) return { ...own, kubernetes: step.kubernetes, cilium: step.cilium };
  throw new UsageError(
    `the upgrade needs images for Talos ${step.talos}; add a release with Talos ${minor} and its extensions to ${stackFileName(sharedStack)}`,
  );
}

function changesFor(
  stack: string,
  { ciliumOfRelease: _, ...release }: ClusterRelease,
): Parameters<typeof withChangedStackFiles>[1] {
  const name = `upgrade-of-${stack}`;
  return {
    [sharedStack]: (config) => {
      const shared = config[sharedKey] as { releases: Record<string, unknown> };
      shared.releases[name] = withoutUndefined(release);
    },
    [stack]: (config) => {
      const cluster = config[clusterKey] as { release: string; after?: string; soak?: string };
      cluster.release = name;
      // No other cluster runs the releases in between.
      delete cluster.after;
      delete cluster.soak;
      const cilium = valueAt(cluster, ["addons", "cilium", "chart"]);
      if (isObject(cilium)) cilium.version = release.cilium;
    },
  };
}
