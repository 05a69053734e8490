/** The guards that compare a cluster's plan with what runs. See "Add a guard" in docs/development/contributing.md. */

import { join } from "node:path";
import { type Finding, finding, refusals, warnings } from "../../model/findings.ts";
import { type GuardName, guardGroups } from "../../model/guards.ts";
import { onlineNodes } from "../../model/offline.ts";
import { liveFacts } from "../../operations/guards/live-facts.ts";
import { PlanVerdicts } from "../../operations/guards/plan-verdicts.ts";
import { hookLog, reportFix } from "../../operations/hooks/hooks.ts";
import { passedRefusals } from "../../operations/hooks/passed-refusals.ts";
import { hasLostEtcd } from "../../operations/nodes/etcd/lost-etcd.ts";
import { unprovenProblem } from "../../operations/observed/owned-vms.ts";
import { isMocked } from "../../operations/sdk-patches/mock-monitor.ts";
import { exposedWarnings } from "../../operations/snapshots/exposed-snapshots.compat.ts";
import type { UnfinishedVm } from "../../proxmox/leftovers.ts";
import { definitionWarnings, lostValueWarnings } from "../charts/chart-warnings.ts";
import { defaultChangeWarnings } from "../charts/default-changes.ts";
import { plannedCharts } from "../charts/planned-charts.ts";
import { storedCharts } from "../charts/stored-charts.ts";
import { clusterWarnings, versionWarnings } from "../cluster/warnings.ts";
import { pendingFixes } from "../fixes/pending-fixes.ts";
import { awaitsEtcd, emptiedNodeOf, isRepair } from "../mode.ts";
import { decisionsProblem } from "../plan/guards/open-decisions.ts";
import { settingsRefusal } from "../plan/guards/settings/settings-verdict.ts";
import { keptDiskWarnings } from "../plan/guards/storage/disk-changes.ts";
import { runSteps } from "../run-steps.ts";
import { unstartedWarnings } from "./addons/unstarted-addons.ts";
import { checkChartSteps } from "./charts/chart-steps.ts";
import { provideCharts } from "./charts/missing-charts.ts";
import { ReleaseGuard } from "./charts/release-guard.ts";
import type { CheckContext, ComposedCheck, GuardContext, RunKind } from "./guard-context.ts";
import { checkLiveHazards } from "./live-hazards.ts";
import { checkInstallDisks } from "./nodes/install-disks.ts";
import { checkJoiningControlPlanes } from "./nodes/joining-control-planes.ts";
import { talosctlProblem } from "./nodes/missing-talosctl.ts";
import { checkOfflineNodes } from "./nodes/offline-nodes.ts";
import { checkRunningNodes } from "./nodes/running-nodes.ts";
import { unsignedUpgradeProblems } from "./nodes/secure-boot.ts";
import { checkState } from "./outdated-state.ts";
import { checkOwners } from "./owners/ownership.ts";
import { hostDecisions } from "./proxmox/host-decisions.ts";
import { checkHostRequirements } from "./proxmox/host-requirements.ts";
import { droppedVmWarnings, unseenVmProblem } from "./proxmox/stale-endpoint-refresh.ts";
import { newVmProblem, undeletableVmFindings } from "./proxmox/unavailable-hosts.ts";
import { removedVms } from "./proxmox/vm-ownership.ts";
import { chartReader } from "./references/chart-providers.ts";
import { checkUsedObjects } from "./references/used-objects.ts";
import { deletedDisks } from "./storage/disks-deleted-with-vm.ts";
import { checkStorageFit } from "./storage/node-requirements.ts";
import { leftDiskWarnings, observeRemovedDisks } from "./storage/removed-disk-use.ts";
import { checkUserVolumes } from "./storage/user-volumes.ts";
import { returnProblem } from "./upgrades/canaries.ts";
import { versionsInState } from "./upgrades/irreversible-steps.ts";
import { jobReleaseProblem } from "./upgrades/job-release.ts";
import { checkUnpausedUpgrade } from "./upgrades/unpaused-canaries.ts";
import { announcedSteps } from "./upgrades/upgrade-notes.ts";

type PlanGuard = (context: GuardContext, releases: ReleaseGuard) => Finding[] | Promise<Finding[]>;

const planGuards = {
  state: checkOwnState,
  conditions: ({ run, plan, canaries, deployed }) => run.conditions.check({ ...plan, canaries }, deployed),
  "open-decisions": checkDecisions,
  canaries: ({ deployed, plan, canaries }) => refusals(returnProblem(deployed, plan.facts, canaries)),
  hosts: (context) => refusals(placementProblem(context)),
  "removed-vms": checkRemovedVms,
  "unfit-hosts": ({ run, plan, deployed, guests }) =>
    isMocked()
      ? []
      : checkHostRequirements(run.apiContext.api, plan.shared, onlineNodes(plan.facts.nodes), deployed, guests),
  talosctl: ({ plan }) => {
    const problem = isMocked() ? undefined : talosctlProblem(plan.facts.release.talos);
    return refusals(problem && `${problem.message}; ${problem.hint}`);
  },
  "job-release": ({ plan, available }) => refusals(jobReleaseProblem(plan, available)),
  "unpaused-upgrade": ({ stack, plan, deployed, published }) =>
    checkUnpausedUpgrade(stack, plan, deployed, published.images[plan.facts.releaseName]?.schematic),
  "offline-nodes": checkOfflineNodes,
  "secure-boot": checkSecureBoot,
  owners: ({ stack, plan, deployed }) => checkOwners(stack, plan, deployed),
  "joining-control-planes": ({ stack, plan, deployed, run }) =>
    checkJoiningControlPlanes(stack, plan, deployed, emptiedNodeOf(run.mode)),
  "chart-versions": ({ stack, plan, deployed }) => checkChartSteps(stack, plan, deployed),
  hazards: ({ stack, plan, deployed, isPreview }) => checkLiveHazards(stack, plan, deployed, isPreview),
  "used-objects": checkReferences,
  storage: checkStorage,
  disks: checkDisks,
  // Skip this in a preview, where each new node's hook already reports its installation disk or the refusal.
  "install-disks": ({ plan, deployed, isPreview }) =>
    isPreview || isMocked() ? [] : checkInstallDisks(plan.facts, deployed),
  "user-volumes": ({ plan, deployed }) => checkUserVolumes(plan, deployed),
  "running-nodes": findUnfinishedVms,
  charts: ({ plan, run, deployed }) => provideCharts(plan, run.folder, storedCharts(deployed)),
  "chart-changes": checkChartChanges,
} satisfies Partial<Record<GuardName<"plan">, PlanGuard>>;

type Name = GuardName<"plan">;

/** These guards run last, because they start VMs, or download and render charts. */
const last: Name[] = ["running-nodes", "charts", "chart-changes"];

const inImport: Name[] = ["state", "conditions", "canaries", "talosctl", "disks", "running-nodes", "charts"];

/** Returns the guards of the core and of the features for a kind of run, in the order of src/model/guards.ts. */
function guardsOf(kind: RunKind): Name[] {
  const names: Record<RunKind, Name[]> = {
    up: [...Object.keys(planGuards), ...runSteps().flatMap(({ guards = {} }) => Object.keys(guards))] as Name[],
    import: [...inImport, ...runSteps().flatMap(({ importGuards = [] }) => importGuards)],
    destroy: ["state", "conditions"],
  };
  const others = (Object.keys(guardGroups.plan) as Name[]).filter((name) => !last.includes(name));
  return [...others, ...last].filter((name) => names[kind].includes(name));
}

/** Runs the checks that the core and the features have under one name. */
async function findingsOf(name: Name, context: GuardContext, releases: ReleaseGuard): Promise<Finding[]> {
  const tables: Partial<Record<Name, PlanGuard>>[] = [planGuards, ...runSteps().flatMap(({ guards }) => guards ?? [])];
  const findings: Finding[] = [];
  for (const table of tables) findings.push(...((await table[name]?.(context, releases)) ?? []));
  return findings;
}

/**
 * Asks all guards, and fails the run with all refusals.
 * @returns the check of charts that must wait for the user's `compose` function, if any
 */
export async function checkPlan(kind: RunKind, context: CheckContext): Promise<ComposedCheck | undefined> {
  const verdicts = new PlanVerdicts(context.stack, context);
  const releases = new ReleaseGuard(context.stack, context.plan, context.deployed, context.run.folder);
  for (const name of guardsOf(kind)) {
    // Fail now if a guard has refused, before VMs are started or charts are rendered.
    if (name === "running-nodes" || name === "chart-changes") await verdicts.enforce();
    await verdicts.ask(name, () => findingsOf(name, context, releases));
    // Stop after a refusal by one of these two guards, because the others would query the wrong cluster, or a stopped
    // one.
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
    postponed && ((hasOwnResources) => verdicts.ask("chart-changes", () => postponed(hasOwnResources)).then(conclude))
  );
}

/**
 * Checks that the state matches the running cluster. Findings from the nodes take precedence, because they say more
 * than the serial number of the deployment.
 */
async function checkOwnState({ plan, deployed, guests, run }: GuardContext): Promise<Finding[]> {
  const [ofNodes, ofSerial] = await Promise.all([
    checkState(plan, deployed, guests),
    run.deployment?.check(deployed, run.mode.kind === "destroy") ?? [],
  ]);
  return ofNodes.length > 0 ? ofNodes : ofSerial;
}

/**
 * Refuses a run with open decisions: risks that the user must fix, or accept in the stack file. `recover` and `replace`
 * only warn, because an open decision must not block a repair.
 */
async function checkDecisions(context: GuardContext): Promise<Finding[]> {
  const { stack, plan, run } = context;
  const unknowns: Finding[] = [];
  const report = (found: Finding): void => void unknowns.push(found);
  const ofHosts = await hostDecisions(run.apiContext.api, plan, (text) => report(finding.unknown(text)));
  const decisions = [...(plan.decisions ?? []), ...ofHosts];
  for (const feature of runSteps()) decisions.push(...((await feature.decisions?.(context, report)) ?? []));
  const problem = decisionsProblem(stack, { decisions });
  return [...unknowns, ...(isRepair(run.mode) ? warnings(problem) : refusals(problem))];
}

function placementProblem({ run, plan, deployed }: GuardContext): string | undefined {
  const silent = run.groups.flatMap(({ hosts, silence }) => (silence ? hosts : []));
  const nodes = onlineNodes(plan.facts.nodes);
  return unseenVmProblem(nodes, deployed, silent) ?? newVmProblem(nodes, deployed);
}

function checkRemovedVms({ plan, deployed, owned }: GuardContext): Finding[] {
  const ofHosts = undeletableVmFindings(plan.facts.nodes, deployed, plan.shared.proxmox);
  // With several clusters in one program, no VM counts as removed, because the other clusters' nodes are not in this
  // plan.
  const leaving = deployed.clusterNames.length > 1 ? [] : removedVms(owned, plan);
  return [...ofHosts, ...refusals(...leaving.map((vm) => unprovenProblem(vm, "deleted")))];
}

async function checkSecureBoot({ stack, plan, confirmed, canaries }: GuardContext): Promise<Finding[]> {
  if (!confirmed) return [];
  const problems = await unsignedUpgradeProblems(plan, confirmed);
  if (canaries) problems.push(...(await unsignedUpgradeProblems({ ...plan, facts: canaries.facts }, confirmed)));
  return settingsRefusal(stack, problems);
}

/**
 * Checks the objects that users' resources refer to. The run before an etcd restore skips this, because it changes no
 * add-on, and the run after the restore can ask the cluster.
 */
async function checkReferences({ plan, deployed, run }: GuardContext): Promise<Finding[]> {
  if (awaitsEtcd(run.mode)) return [];
  const options = { isRecovery: run.mode.kind === "recover", readChart: chartReader(run.folder) };
  const findings = await checkUsedObjects(plan, deployed, options);
  const notes = findings.filter(({ kind }) => kind === "warning");
  return notes.length < findings.length && (await hasLostEtcd(plan.facts, deployed)) ? notes : findings;
}

function checkStorage({ plan, deployed, published, isPreview }: GuardContext): Promise<Finding[]> {
  const live = liveFacts(plan.facts.name, deployed, isPreview ? 15 : 60);
  return checkStorageFit(plan, deployed, published.images[plan.facts.releaseName]?.schematic, live);
}

async function warnOfUnstarted({ plan, deployed, isPreview, warn }: CheckContext): Promise<void> {
  if (!isPreview) for (const warning of await unstartedWarnings(plan, deployed)) warn(warning);
}

async function checkDisks({ run, plan, deployed, owned }: GuardContext): Promise<Finding[]> {
  const { api } = run.apiContext;
  return [
    ...warnings(...keptDiskWarnings(deployed, plan.facts.nodes), ...(await leftDiskWarnings(api, plan, deployed))),
    ...(await deletedDisks(run.ownVms.deletions, removedVms(owned, plan), deployed, run.caller.afterRefresh === true)),
    ...(await observeRemovedDisks(api, plan, deployed)),
  ];
}

/** Finds the VMs that an interrupted `up` has left, and stores them in `run.leftovers` for later checks. */
async function findUnfinishedVms({ stack, plan, deployed, guests, run, isPreview }: GuardContext): Promise<Finding[]> {
  const start = isPreview ? undefined : (vm: UnfinishedVm) => run.leftovers.start(vm);
  const { findings, unfinished } = await checkRunningNodes(stack, plan, deployed, guests, start, run.groups);
  run.leftovers.vms = unfinished;
  return findings;
}

function checkChartChanges({ releases, run }: GuardContext, guard: ReleaseGuard): Promise<Finding[]> {
  return guard.check(releases, {
    memory: run.caller.chartChecks,
    hasUnknownSteps: Boolean(run.caller.isRefreshed || run.mode.kind === "recover" || run.own),
    awaitsCompose: run.compose !== undefined,
  });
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
  for (const warning of defaultChangeWarnings(plan, deployed)) warn(warning);
  const ofDefinitions = definitionWarnings(plan.addons, deployed, run.folder);
  for (const warning of [...ofVersions, ...ofDefinitions, ...(await lostValueWarnings(charts, run.folder))])
    warn(warning);
}

/**
 * Announces irreversible upgrades and required preparations. An update logs them as info, because its warnings only
 * appear at its end, which is too late.
 */
function announceSteps({ plan, deployed, confirmed, canaries, isPreview, warn }: CheckContext): void {
  const log = isPreview ? warn : hookLog("info");
  for (const { kind, text } of announcedSteps(plan, versionsInState(confirmed ?? deployed), canaries)) {
    log(text, isPreview ? { effects: [kind] } : undefined);
    // Repeat the note as a warning, because some preparations include a step for after the upgrade.
    if (!isPreview && kind === "preparation") warn(text);
  }
}

function warnOfDroppedVms({ run, guests, deployed, warn }: CheckContext): undefined {
  const staying = guests.filter(({ name }) => !run.leftovers.vms.some((vm) => vm.name === name));
  for (const warning of droppedVmWarnings(deployed, staying)) warn(warning);
}
