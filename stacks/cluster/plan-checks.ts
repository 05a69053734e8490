/** The checks of a cluster's plan against what runs, in their order. */
import { join } from "node:path";
import type { Warning, WarningLog } from "../../facts/effects.ts";
import type { SharedFacts } from "../../facts/facts.ts";
import type { Confirmed, Located } from "../../facts/observed.ts";
import { onlineNodes } from "../../facts/offline.ts";
import { allowed, errorOf, refusedIf, stopsRun, type Verdict } from "../../facts/verdict.ts";
import type { UnfinishedVm } from "../../machines/proxmox/leftovers.ts";
import { exposedWarnings } from "../../operations/backup/exposed-snapshots.compat.ts";
import { liveFacts } from "../../operations/guards/live-facts.ts";
import { rejectUnlessDestroyed } from "../../operations/guards/rejection.ts";
import { verdictLog } from "../../operations/hooks/guard-hooks.ts";
import { chartStepRefusal } from "../charts/chart-steps.ts";
import {
  definitionWarnings,
  limitWarnings,
  lostValueWarnings,
  stepWarnings,
  untestedWarnings,
} from "../charts/chart-warnings.ts";
import { plannedCharts } from "../charts/planned-charts.ts";
import { storedCharts } from "../charts/stored-charts.ts";
import { type PlannedCanaries, returnProblem } from "../checks/canaries.ts";
import { deletedDisks } from "../checks/deleted-disks.ts";
import { takeoverVerdict } from "../checks/foreign-objects.ts";
import { checkJoiningControlPlanes } from "../checks/joining-control-planes.ts";
import { checkLiveHazards } from "../checks/live-hazards.ts";
import { droppedVmWarnings, unseenVmProblem } from "../checks/misread-vms.ts";
import { offlineProblem } from "../checks/offline-nodes.ts";
import { refuseOutdatedState } from "../checks/outdated-state.ts";
import { rehearsalProblem } from "../checks/rehearsal.ts";
import { checkRunningNodes } from "../checks/running-nodes.ts";
import { refuseUnsignedUpgrade } from "../checks/secure-boot.ts";
import { checkStorageFit } from "../checks/storage-fit.ts";
import { newVmProblem, undeletableVmFindings } from "../checks/unavailable-hosts.ts";
import { unfitHostProblem } from "../checks/unfit-hosts.ts";
import { unpausedUpgradeVerdict } from "../checks/unpaused-canaries.ts";
import { unstartedWarnings } from "../checks/unstarted-addons.ts";
import { provideCharts } from "../plan/charts.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import type { ClusterRun } from "./run.ts";
import type { Surroundings } from "./surroundings.ts";
import { clusterWarnings } from "./warnings.ts";

/** A preview has the kind of the run that it previews. */
export type RunKind = "up" | "import" | "destroy";

export interface CheckContext {
  stack: string;
  plan: ClusterPlan;
  run: ClusterRun;
  isPreview: boolean;
  deployed: Located;
  /** Like `deployed`, with the versions and the Secure Boot status that the nodes report; absent in a destroy. */
  confirmed?: Confirmed;
  guests: Surroundings["guests"];
  published: SharedFacts;
  canaries?: PlannedCanaries;
  /** Why the cluster keeps its current release. */
  heldBecause?: Warning;
  warn: WarningLog;
}

interface PlanCheck {
  /** Also names the resource that fails for a refusal. */
  name: string;
  runs: readonly RunKind[];
  /** Returns no verdict if it only warns, or throws the problems of a stack file. */
  check: (context: CheckContext) => Verdict | undefined | Promise<Verdict> | Promise<void>;
}

const checks: readonly PlanCheck[] = [
  {
    name: "state",
    runs: ["up", "import", "destroy"],
    check: ({ plan, deployed, guests }) => refuseOutdatedState(plan, deployed, guests),
  },
  { name: "rehearsal", runs: ["up", "import"], check: ({ plan }) => refusedIf(rehearsalProblem(plan)) },
  {
    name: "conditions",
    runs: ["up", "import", "destroy"],
    check: ({ run, plan, canaries, deployed }) => run.conditions.check({ ...plan, canaries }, deployed),
  },
  {
    name: "canaries",
    runs: ["up", "import"],
    check: ({ deployed, plan, canaries }) => refusedIf(returnProblem(deployed, plan.facts, canaries)),
  },
  { name: "hosts", runs: ["up"], check: (context) => refusedIf(placementProblem(context)) },
  { name: "removed-vms", runs: ["up"], check: checkRemovedVms },
  {
    name: "unfit-hosts",
    runs: ["up"],
    check: async ({ run, plan, deployed, guests }) =>
      refusedIf(
        await unfitHostProblem(run.apiContext.api, plan.shared, onlineNodes(plan.facts.nodes), deployed, guests),
      ),
  },
  {
    name: "unpaused-upgrade",
    runs: ["up"],
    check: ({ stack, plan, deployed, published }) =>
      unpausedUpgradeVerdict(stack, plan, deployed, published.images[plan.facts.releaseName]?.schematic),
  },
  { name: "offline-nodes", runs: ["up"], check: async (context) => refusedIf(await offlineProblem(context)) },
  { name: "secure-boot", runs: ["up"], check: checkSecureBoot },
  { name: "owners", runs: ["up"], check: ({ stack, plan, deployed }) => takeoverVerdict(stack, plan, deployed) },
  {
    name: "joining-control-planes",
    runs: ["up"],
    check: ({ stack, plan, deployed, run }) => checkJoiningControlPlanes(stack, plan, deployed, run.emptiedNode),
  },
  {
    name: "chart-versions",
    runs: ["up"],
    check: async ({ stack, plan, deployed, warn }) => refusedIf(await chartStepRefusal(stack, plan, deployed, warn)),
  },
  { name: "hazards", runs: ["up"], check: checkHazards },
  { name: "storage", runs: ["up"], check: checkStorage },
  { name: "unstarted", runs: ["up"], check: warnOfUnstarted },
  { name: "disks", runs: ["up", "import"], check: async (context) => refusedIf(await diskProblem(context)) },
  { name: "running-nodes", runs: ["up", "import"], check: findUnfinishedVms },
  { name: "warnings", runs: ["up", "import"], check: warnOfSettings },
  {
    name: "charts",
    runs: ["up", "import"],
    check: ({ plan, run, deployed }) => provideCharts(plan, run.folder, storedCharts(deployed)),
  },
  { name: "untested-charts", runs: ["up", "import"], check: warnOfCharts },
  { name: "dropped-vms", runs: ["up", "import", "destroy"], check: warnOfDroppedVms },
];

export async function checkPlan(kind: RunKind, context: CheckContext): Promise<void> {
  const report = verdictLog();
  for (const { name, check } of checks.filter(({ runs }) => runs.includes(kind))) {
    const verdict = (await check(context)) ?? allowed;
    if (stopsRun(verdict)) await rejectUnlessDestroyed(`${context.stack}-${name}`, errorOf(verdict));
    else report(verdict);
  }
}

function placementProblem({ run, plan, deployed }: CheckContext): string | undefined {
  const silent = run.groups.flatMap(({ hosts, silence }) => (silence ? hosts : []));
  const nodes = onlineNodes(plan.facts.nodes);
  return unseenVmProblem(nodes, deployed, silent) ?? newVmProblem(nodes, deployed);
}

function checkRemovedVms({ plan, deployed, warn }: CheckContext): Verdict {
  const { problems, warnings } = undeletableVmFindings(plan.facts.nodes, deployed, plan.shared.proxmox);
  for (const warning of warnings) warn(warning);
  return refusedIf(problems.join("\n"));
}

async function checkSecureBoot({ stack, plan, confirmed, canaries }: CheckContext): Promise<void> {
  if (!confirmed) return;
  await refuseUnsignedUpgrade(stack, plan, confirmed);
  if (canaries) await refuseUnsignedUpgrade(stack, { ...plan, facts: canaries.facts }, confirmed);
}

async function checkHazards({ stack, plan, deployed, isPreview, warn }: CheckContext): Promise<void> {
  for (const warning of await checkLiveHazards(stack, plan, deployed, isPreview)) warn(warning);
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

async function diskProblem({ run, plan, deployed, warn }: CheckContext): Promise<string> {
  const disks = await deletedDisks(run.apiContext.api, plan.facts.nodes, deployed);
  for (const { message, isRefused } of disks) if (!isRefused) warn(message, { effects: ["data-loss"] });
  return disks.flatMap(({ message, isRefused }) => (isRefused ? message : [])).join("\n");
}

/** Later checks read the result from `leftovers`. */
async function findUnfinishedVms({ stack, plan, deployed, guests, run, isPreview }: CheckContext): Promise<void> {
  const start = isPreview ? undefined : (vm: UnfinishedVm) => run.leftovers.start(vm);
  run.leftovers.vms = await checkRunningNodes(stack, plan, deployed, guests, start, run.groups);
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

async function warnOfCharts({ plan, run, deployed, warn }: CheckContext): Promise<void> {
  const charts = plannedCharts(plan);
  const stored = storedCharts(deployed);
  const ofVersions = [...untestedWarnings(charts, stored), ...limitWarnings(charts), ...stepWarnings(charts, stored)];
  const ofDefinitions = definitionWarnings(plan.addons, deployed, run.folder);
  for (const warning of [...ofVersions, ...ofDefinitions, ...(await lostValueWarnings(charts, run.folder))])
    warn(warning);
}

function warnOfDroppedVms({ run, guests, deployed, warn }: CheckContext): undefined {
  const staying = guests.filter(({ name }) => !run.leftovers.vms.some((vm) => vm.name === name));
  for (const warning of droppedVmWarnings(deployed, staying)) warn(warning);
}
