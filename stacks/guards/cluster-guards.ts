/** The guards that compare a cluster's plan with what runs, in their order. */

import { join } from "node:path";
import type { UnfinishedVm } from "../../machines/proxmox/leftovers.ts";
import type { Warning, WarningLog } from "../../model/effects.ts";
import type { SharedFacts } from "../../model/facts.ts";
import type { GuardName } from "../../model/guards.ts";
import type { Confirmed, Located } from "../../model/observed.ts";
import { onlineNodes } from "../../model/offline.ts";
import { allowed, refused, refusedIf, type Verdict } from "../../model/verdict.ts";
import { exposedWarnings } from "../../operations/backup/exposed-snapshots.compat.ts";
import { liveFacts } from "../../operations/guards/live-facts.ts";
import { type Narrow, PlanVerdicts } from "../../operations/guards/plan-verdicts.ts";
import { verdictLog } from "../../operations/hooks/guard-hooks.ts";
import { hookLog, reportFix } from "../../operations/hooks/hooks.ts";
import { passedRefusals } from "../../operations/hooks/passed-refusals.ts";
import { hasLostEtcd } from "../../operations/nodes/etcd/lost-etcd.ts";
import { refusalsIn } from "../../operations/observed/deleted-disks.ts";
import { unprovenProblem } from "../../operations/observed/owned-vms.ts";
import { isMocked } from "../../operations/sdk-patches/mock-monitor.ts";
import type { ForcedReleases } from "../charts/changed-releases.ts";
import { definitionWarnings, lostValueWarnings } from "../charts/chart-warnings.ts";
import { plannedCharts } from "../charts/planned-charts.ts";
import { storedCharts } from "../charts/stored-charts.ts";
import type { ClusterRun } from "../cluster/run.ts";
import type { StackInputs } from "../cluster/stack-inputs.ts";
import { clusterWarnings, versionWarnings } from "../cluster/warnings.ts";
import { pendingFixes } from "../fixes/pending-fixes.ts";
import { provideCharts } from "../plan/charts.ts";
import { decisionsProblem } from "../plan/guards/open-decisions.ts";
import { settingsVerdict } from "../plan/guards/settings/settings-verdict.ts";
import { keptDiskWarnings } from "../plan/guards/storage/disk-changes.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import { unstartedWarnings } from "./addons/unstarted-addons.ts";
import { rehearsalProblem } from "./backups/rehearsal-isolation.ts";
import { chartStepRefusal } from "./charts/chart-steps.ts";
import { ReleaseGuard } from "./charts/release-guard.ts";
import { checkLiveHazards } from "./live-hazards.ts";
import { checkRemovedRouters, checkRouterLines } from "./network/router-lines.ts";
import { installProblem } from "./nodes/install-disks.ts";
import { checkJoiningControlPlanes } from "./nodes/joining-control-planes.ts";
import { offlineProblem } from "./nodes/offline-nodes.ts";
import { checkRunningNodes } from "./nodes/running-nodes.ts";
import { unsignedUpgradeProblems } from "./nodes/secure-boot.ts";
import { stateVerdict } from "./outdated-state.ts";
import { takeoverVerdict } from "./owners/ownership.ts";
import { unfitHostProblem } from "./proxmox/host-requirements.ts";
import { droppedVmWarnings, unseenVmProblem } from "./proxmox/stale-endpoint-refresh.ts";
import { storageDecisions } from "./proxmox/storage-reach.ts";
import { newVmProblem, undeletableVmFindings } from "./proxmox/unavailable-hosts.ts";
import { removedVms } from "./proxmox/vm-ownership.ts";
import { chartReader } from "./references/chart-providers.ts";
import { checkUsedObjects } from "./references/used-objects.ts";
import { deletedDisks } from "./storage/disks-deleted-with-vm.ts";
import { checkStorageFit } from "./storage/node-requirements.ts";
import { leftDiskWarnings, observeRemovedDisks } from "./storage/removed-disk-use.ts";
import { volumeVerdict } from "./storage/user-volumes.ts";
import { type PlannedCanaries, returnProblem } from "./upgrades/canaries.ts";
import { versionsInState } from "./upgrades/irreversible-steps.ts";
import { unpausedUpgradeVerdict } from "./upgrades/unpaused-canaries.ts";
import { announcedSteps } from "./upgrades/upgrade-notes.ts";

/** The purpose of a run, which selects its guards. A preview has the kind of the run that it previews. */
export type RunKind = "up" | "import" | "destroy";

interface CheckContext {
  stack: string;
  plan: ClusterPlan;
  run: ClusterRun;
  isPreview: boolean;
  deployed: Located;
  /** Like `deployed`, with the versions and the Secure Boot status that the nodes report; absent in a destroy. */
  confirmed?: Confirmed;
  guests: StackInputs["guests"];
  owned: StackInputs["owned"];
  published: SharedFacts;
  canaries?: PlannedCanaries;
  /** Why the cluster keeps its current release. */
  heldBecause?: Warning;
  releases?: ForcedReleases;
  warn: WarningLog;
}

type PlanGuard = (context: CheckContext, releases: ReleaseGuard, narrow: Narrow) => Verdict | Promise<Verdict>;

const planGuards = {
  state: ({ plan, deployed, guests }) => stateVerdict(plan, deployed, guests),
  conditions: ({ run, plan, canaries, deployed }) => run.conditions.check({ ...plan, canaries }, deployed),
  "open-decisions": checkDecisions,
  rehearsal: ({ plan }) => refusedIf(rehearsalProblem(plan)),
  canaries: ({ deployed, plan, canaries }) => refusedIf(returnProblem(deployed, plan.facts, canaries)),
  hosts: (context) => refusedIf(placementProblem(context)),
  "removed-vms": checkRemovedVms,
  "unfit-hosts": async ({ run, plan, deployed, guests }) =>
    refusedIf(await unfitHostProblem(run.apiContext.api, plan.shared, onlineNodes(plan.facts.nodes), deployed, guests)),
  "unpaused-upgrade": ({ stack, plan, deployed, published }) =>
    unpausedUpgradeVerdict(stack, plan, deployed, published.images[plan.facts.releaseName]?.schematic),
  "offline-nodes": async (context) => refusedIf(await offlineProblem(context)),
  "secure-boot": checkSecureBoot,
  "router-lines": ({ plan, run, warn }) => checkRouterLines(plan, run.apiContext.state, warn),
  "router-script": ({ plan, run, warn }) => checkRemovedRouters(plan, run.apiContext.state, warn),
  owners: ({ stack, plan, deployed }) => takeoverVerdict(stack, plan, deployed),
  "joining-control-planes": ({ stack, plan, deployed, run }) =>
    checkJoiningControlPlanes(stack, plan, deployed, run.emptiedNode),
  "chart-versions": async ({ stack, plan, deployed, warn }) =>
    refusedIf(await chartStepRefusal(stack, plan, deployed, warn)),
  hazards: checkHazards,
  "used-objects": (context, _, narrow) => checkReferences(context, narrow),
  storage: checkStorage,
  disks: async (context) => refusedIf(await diskProblem(context)),
  // A preview reports the disk, or this refusal, with the step of each node.
  "install-disks": async ({ plan, deployed, isPreview }) =>
    isPreview || isMocked() ? allowed : refusedIf(await installProblem(plan.facts, deployed)),
  "user-volumes": ({ plan, deployed }) => volumeVerdict(plan, deployed),
  "running-nodes": findUnfinishedVms,
  charts: ({ plan, run, deployed }) => provideCharts(plan, run.folder, storedCharts(deployed)),
  "chart-changes": ({ releases, run }, guard, narrow) =>
    guard.check(releases, {
      narrow,
      memory: run.chartChecks,
      hasUnknownSteps: Boolean(run.isRefreshed || run.recovery || run.own),
      awaitsCompose: run.compose !== undefined,
    }),
} satisfies Partial<Record<GuardName<"plan">, PlanGuard>>;

type Name = keyof typeof planGuards;

const guardsOf: Record<RunKind, Name[]> = {
  up: Object.keys(planGuards) as Name[],
  import: ["state", "conditions", "rehearsal", "canaries", "disks", "running-nodes", "charts"],
  destroy: ["state", "conditions"],
};

/**
 * Finishes the checks that depend on whether `compose` adds resources.
 * Must be called after the function `compose`, and before its resources can change.
 */
export type ComposedCheck = (hasOwnResources: boolean) => Promise<void>;

/**
 * Asks all guards, and fails the run with all refusals.
 * @returns the check that is left, if any
 */
export async function checkPlan(kind: RunKind, context: CheckContext): Promise<ComposedCheck | undefined> {
  const verdicts = new PlanVerdicts(context.stack);
  const releases = new ReleaseGuard(context.stack, context.plan, context.deployed, context.run.folder);
  for (const name of guardsOf[kind]) {
    // The last guards start VMs, and download and render charts. A refused update must do none of this.
    if (name === "running-nodes" || name === "chart-changes") await verdicts.enforce();
    await verdicts.ask(name, (narrow) => planGuards[name](context, releases, narrow));
    // After a refusal of these two, the others would ask the wrong cluster, or one that is stopped.
    if (name === "state" || name === "conditions")
      await verdicts.enforce(Boolean(context.run.conditions.destroyProblem));
  }
  if (kind === "up") await warnOfUnstarted(context);
  const conclude = async (): Promise<void> => {
    await verdicts.enforce();
    if (!context.isPreview) await releases.protect(context.warn);
  };
  await conclude();
  context.run.conditions.guardResources(context.deployed);
  if (kind !== "destroy") {
    await warnOfSettings(context);
    await warnOfCharts(context);
  }
  if (kind === "up") announceSteps(context);
  if (kind === "up") for (const text of pendingFixes(context.plan, context.deployed)) reportFix(text);
  warnOfDroppedVms(context);
  const { postponed } = releases;
  if (postponed) passedRefusals().watch();
  return (
    postponed &&
    ((hasOwnResources) => verdicts.ask("chart-changes", (narrow) => postponed(hasOwnResources, narrow)).then(conclude))
  );
}

/** A preview lists the decisions next to its usual result, and a repair does not wait for them. */
async function checkDecisions({ stack, plan, run, isPreview, warn }: CheckContext): Promise<Verdict> {
  const ofHosts = await storageDecisions(run.apiContext.api, plan, warn);
  const problem = decisionsProblem(stack, { decisions: [...(plan.decisions ?? []), ...ofHosts] });
  if (!problem) return allowed;
  if (run.isRepair) warn(problem);
  else if (isPreview) verdictLog()({ ...refused(problem), guard: "open-decisions" });
  else return refused(problem);
  return allowed;
}

function placementProblem({ run, plan, deployed }: CheckContext): string | undefined {
  const silent = run.groups.flatMap(({ hosts, silence }) => (silence ? hosts : []));
  const nodes = onlineNodes(plan.facts.nodes);
  return unseenVmProblem(nodes, deployed, silent) ?? newVmProblem(nodes, deployed);
}

function checkRemovedVms({ plan, deployed, owned, warn }: CheckContext): Verdict {
  const { problems, warnings } = undeletableVmFindings(plan.facts.nodes, deployed, plan.shared.proxmox);
  for (const warning of warnings) warn(warning);
  // A program can create further clusters, whose nodes are not in this plan.
  const leaving = deployed.clusterNames.length > 1 ? [] : removedVms(owned, plan);
  return refusedIf([...problems, ...leaving.flatMap((vm) => unprovenProblem(vm, "deleted") ?? [])].join("\n"));
}

async function checkSecureBoot({ stack, plan, confirmed, canaries }: CheckContext): Promise<Verdict> {
  if (!confirmed) return allowed;
  const problems = await unsignedUpgradeProblems(plan, confirmed);
  if (canaries) problems.push(...(await unsignedUpgradeProblems({ ...plan, facts: canaries.facts }, confirmed)));
  return settingsVerdict(stack, problems);
}

async function checkHazards({ stack, plan, deployed, isPreview, warn }: CheckContext): Promise<Verdict> {
  const { verdict, warnings } = await checkLiveHazards(stack, plan, deployed, isPreview);
  for (const warning of warnings) warn(warning);
  return verdict;
}

/** Before etcd is restored, no add-on changes. The run after the restore can ask the cluster. */
async function checkReferences(
  { plan, deployed, isPreview, warn, run }: CheckContext,
  narrow: Narrow,
): Promise<Verdict> {
  if (run.recovery?.awaitsEtcd) return allowed;
  const options = {
    isPreview,
    warn,
    narrow,
    isRecovery: run.recovery !== undefined,
    readChart: chartReader(run.folder),
  };
  const verdict = await checkUsedObjects(plan, deployed, options);
  return verdict.kind !== "allowed" && (await hasLostEtcd(plan.facts, deployed)) ? allowed : verdict;
}

async function checkStorage({ plan, deployed, published, isPreview, warn }: CheckContext): Promise<Verdict> {
  const live = liveFacts(plan.facts.name, deployed, isPreview ? 15 : 60);
  const fit = await checkStorageFit(plan, deployed, published.images[plan.facts.releaseName]?.schematic, live);
  for (const warning of fit.warnings) warn(warning);
  return refusedIf(fit.refusals.join("\n"));
}

async function warnOfUnstarted({ plan, deployed, isPreview, warn }: CheckContext): Promise<void> {
  if (!isPreview) for (const warning of await unstartedWarnings(plan, deployed)) warn(warning);
}

async function diskProblem({ run, plan, deployed, owned, warn }: CheckContext): Promise<string> {
  const { api } = run.apiContext;
  const removed = removedVms(owned, plan);
  const disks = [
    ...(await deletedDisks(run.ownVms.deletions, removed, deployed, run.afterRefresh === true)),
    ...(await observeRemovedDisks(api, plan, deployed)),
  ];
  for (const warning of keptDiskWarnings(deployed, plan.facts.nodes)) warn(warning);
  for (const warning of await leftDiskWarnings(api, plan, deployed)) warn(warning);
  for (const { message, isRefused } of disks) if (!isRefused) warn(message, { effects: ["data-loss"] });
  return refusalsIn(disks).join("\n");
}

/** Later checks read the result from `leftovers`. */
async function findUnfinishedVms({ stack, plan, deployed, guests, run, isPreview }: CheckContext): Promise<Verdict> {
  const start = isPreview ? undefined : (vm: UnfinishedVm) => run.leftovers.start(vm);
  const { verdict, unfinished } = await checkRunningNodes(stack, plan, deployed, guests, start, run.groups);
  run.leftovers.vms = unfinished;
  return verdict;
}

async function warnOfSettings(context: CheckContext): Promise<void> {
  const { stack, plan, run, published, guests, deployed, heldBecause, warn } = context;
  const found = { published, guests, deployed, unfinished: run.leftovers.vms, heldBecause };
  const snapshots = join(run.folder, ".orrery", "snapshots");
  const exposed = await exposedWarnings({ stack, cluster: plan.facts.name }, snapshots, deployed.hasPublicSnapshots);
  for (const warning of [...clusterWarnings(stack, plan, found), ...exposed]) {
    if (typeof warning === "string") warn(warning);
    else warn(warning.text, warning);
  }
}

async function warnOfCharts({ plan, run, deployed, heldBecause, warn }: CheckContext): Promise<void> {
  const charts = plannedCharts(plan);
  const ofVersions = versionWarnings(plan, storedCharts(deployed), heldBecause !== undefined);
  const ofDefinitions = definitionWarnings(plan.addons, deployed, run.folder);
  for (const warning of [...ofVersions, ...ofDefinitions, ...(await lostValueWarnings(charts, run.folder))])
    warn(warning);
}

/** The warnings of an update are shown at its end, which is too late for these. */
function announceSteps({ plan, deployed, confirmed, canaries, isPreview, warn }: CheckContext): void {
  const log = isPreview ? warn : hookLog("info");
  for (const { kind, text } of announcedSteps(plan, versionsInState(confirmed ?? deployed), canaries)) {
    log(text, isPreview ? { effects: [kind] } : undefined);
    // Some of these have a step for afterwards.
    if (!isPreview && kind === "preparation") warn(text);
  }
}

function warnOfDroppedVms({ run, guests, deployed, warn }: CheckContext): undefined {
  const staying = guests.filter(({ name }) => !run.leftovers.vms.some((vm) => vm.name === name));
  for (const warning of droppedVmWarnings(deployed, staying)) warn(warning);
}
