/** Plans a cluster and checks the plan against what runs. */

import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { ConfigError, clusterKey, locate, type StackFiles, stackFileName } from "../../config/index.ts";
import type { SharedFacts } from "../../facts/facts.ts";
import type { UnfinishedVm } from "../../machines/proxmox/leftovers.ts";
import { exposedWarnings } from "../../operations/backup/exposed-snapshots.compat.ts";
import { rejectUnlessDestroyed } from "../../operations/guards/rejection.ts";
import { hookLog } from "../../operations/hooks/hooks.ts";
import { withRunningVersions } from "../../operations/picture/running-release.ts";
import { type PlannedCanaries, pauseAtCanaries, returnProblem } from "../checks/canaries.ts";
import { deletedDisks } from "../checks/deleted-disks.ts";
import { refuseTakeovers } from "../checks/foreign-objects.ts";
import { checkJoiningControlPlanes } from "../checks/joining-control-planes.ts";
import { checkLiveHazards } from "../checks/live-hazards.ts";
import { droppedVmWarnings, unseenVmProblem } from "../checks/misread-vms.ts";
import { refuseOutdatedState } from "../checks/outdated-state.ts";
import { checkRunningNodes } from "../checks/running-nodes.ts";
import { refuseUnsignedUpgrade, withConfirmedSecureBoot } from "../checks/secure-boot.ts";
import { holdRelease } from "../checks/staging.ts";
import { newVmProblem } from "../checks/unavailable-hosts.ts";
import { unfitHostProblem } from "../checks/unfit-hosts.ts";
import { refuseUnpausedUpgrade } from "../checks/unpaused-canaries.ts";
import { reusedIdProblems } from "../checks/vm-id-conflicts.ts";
import { provideCharts } from "../plan/charts.ts";
import { type ClusterPlan, checkCluster, planCluster } from "../plan/plan.ts";
import { expectedSecrets } from "../plan/secrets.ts";
import { deployedIn } from "../read/deployed.ts";
import { withLocatedMachines } from "../read/located-machines.ts";
import { readSecrets } from "../read/read-secrets.ts";
import { readStateOf } from "../read/read-state.ts";
import type { ClusterRun } from "./run.ts";
import type { Surroundings } from "./surroundings.ts";
import { clusterWarnings } from "./warnings.ts";

/** Everything that the components are built from. */
export interface CheckedPlan extends ClusterPlan, ClusterRun {
  /** Outputs of the stack `shared`, with the cluster's current release while it waits for another cluster. */
  published: SharedFacts;
  canaries?: PlannedCanaries;
  /** Whether a release waits that changes nothing on the canaries. @default false */
  isReleasePaused?: true;
  /** Secrets of the stack, by configuration key. */
  secrets: Record<string, pulumi.Output<string>>;
}

/** @throws ConfigError with the problems of the plan */
export async function checkedPlan(
  stack: string,
  files: StackFiles,
  { available, guests, deployed: stored }: Surroundings,
  args: ClusterRun,
): Promise<CheckedPlan> {
  const { leftovers, folder } = args;
  let { destroying } = args;
  const own = files.clusters[stack];
  const deployed = await withLocatedMachines(stored, stack, files);
  leftovers.nodes = deployed.nodes;
  const reused = reusedIdProblems(deployed, own?.name ?? stack, guests);
  if (reused.length > 0) throw new ConfigError(locate(reused, stackFileName(stack), clusterKey));

  const readCluster = async (name: string) => deployedIn(await readStateOf(name));
  const staged = own && !destroying ? await holdRelease(own, available, deployed, readCluster) : undefined;
  const pause = destroying ? undefined : await pauseAtCanaries(stack, files, available, deployed, staged);
  if (pause?.problems.length) {
    await rejectUnlessDestroyed(`${stack}-canaries`, new ConfigError(pause.problems).message);
    destroying = true;
  }
  const { held, canaries } = pause ?? {};
  const published = held?.published ?? available;
  const existing = { published, isHeld: held !== undefined, guests, groups: args.groups };
  const isPreview = pulumi.runtime.isDryRun();
  const next = published.releases[own?.release ?? ""];
  const running = destroying ? deployed : await withRunningVersions(deployed, next, isPreview);
  if (running !== deployed) {
    // The nodes cannot always get the release, but their cluster can always be destroyed.
    const { problems } = checkCluster(stack, files, { ...existing, deployed: running });
    if (problems.length > 0) {
      await rejectUnlessDestroyed(`${stack}-versions`, new ConfigError(problems).message);
      destroying = true;
    }
  }

  // The deployed resources can differ from the stack file.
  const confirmed = destroying ? running : await withConfirmedSecureBoot(running, own, next);
  const plan = planCluster(
    stack,
    files,
    destroying ? { ...existing, destroying } : { ...existing, deployed: confirmed },
  );
  await refuseOutdatedState(plan, deployed, guests);
  await args.conditions.check({ ...plan, canaries }, deployed);
  const stuck = destroying ? undefined : returnProblem(deployed, plan.facts, canaries);
  if (stuck) await rejectUnlessDestroyed(`${stack}-canaries`, stuck);
  const silent = args.groups.flatMap(({ hosts, silence }) => (silence ? hosts : []));
  const unplaced = unseenVmProblem(plan.facts.nodes, deployed, silent) ?? newVmProblem(plan.facts.nodes, deployed);
  if (unplaced && !destroying && !args.importing) await rejectUnlessDestroyed(`${stack}-hosts`, unplaced);
  if (!destroying && !args.importing) {
    const unfit = await unfitHostProblem(args.apiContext.api, files.shared, plan.facts.nodes, deployed, guests);
    if (unfit) await rejectUnlessDestroyed(`${stack}-unfit-hosts`, unfit);
    await refuseUnpausedUpgrade(stack, plan, deployed, published.images[plan.facts.releaseName]?.schematic);
    await refuseUnsignedUpgrade(stack, plan, confirmed);
    if (canaries) await refuseUnsignedUpgrade(stack, { ...plan, facts: canaries.facts }, confirmed);
    await refuseTakeovers(stack, plan, deployed);
    await checkJoiningControlPlanes(stack, plan, deployed, args.emptiedNode);
  }
  if (!destroying) {
    const warn = hookLog("warn");
    const hazards = args.importing ? [] : await checkLiveHazards(stack, plan, deployed, isPreview);
    for (const warning of hazards) warn(warning);
    const disks = await deletedDisks(args.apiContext.api, plan.facts.nodes, deployed);
    for (const { message, isRefused } of disks) if (!isRefused) warn(message);
    const refusals = disks.flatMap(({ message, isRefused }) => (isRefused ? message : []));
    if (refusals.length > 0) await rejectUnlessDestroyed(`${stack}-disks`, refusals.join("\n"));
    const start = isPreview ? undefined : (vm: UnfinishedVm) => leftovers.start(vm);
    leftovers.vms = await checkRunningNodes(stack, plan, deployed, guests, start, args.groups);
    const found = { published, guests, deployed, unfinished: leftovers.vms, heldBecause: held?.reason };
    const snapshots = join(folder, ".orrery", "snapshots");
    const exposed = await exposedWarnings({ stack, cluster: plan.facts.name }, snapshots, deployed.hasPublicSnapshots);
    for (const warning of [...clusterWarnings(stack, plan, found), ...exposed]) warn(warning);
    await provideCharts(plan, folder);
  }
  const staying = guests.filter(({ name }) => !leftovers.vms.some((vm) => vm.name === name));
  for (const warning of droppedVmWarnings(deployed, staying)) hookLog("warn")(warning);
  return {
    ...args,
    deployed,
    ...plan,
    destroying,
    published,
    canaries,
    isReleasePaused: pause?.isIdle,
    secrets: readSecrets(expectedSecrets(plan), stack),
  };
}
