/** Plans a cluster and checks the plan against what runs. */

import * as pulumi from "@pulumi/pulumi";
import type { ReleaseOptions } from "../../addons/delivery/release-options.ts";
import { ConfigError, type StackFiles } from "../../config/index.ts";
import type { Problem } from "../../config/problems.ts";
import { checkRetiredKeys } from "../../features/backups/guards/retired-keys.ts";
import { historyIn } from "../../features/backups/operations/retired-keys.ts";
import { whyNoPlugin } from "../../features/backups/plan/built-in-barman.ts";
import { bucketOf } from "../../features/backups/plan/settings.ts";
import { withParkedClusters } from "../../features/downstream/plan/parked-clusters.ts";
import type { Deployed, SharedFacts } from "../../model/facts.ts";
import { refusals } from "../../model/findings.ts";
import { type GuardName, guards } from "../../model/guards.ts";
import type { Confirmed, Located } from "../../model/observed.ts";
import { refused } from "../../model/verdict.ts";
import { enforceOnPlan } from "../../operations/guards/plan-verdicts.ts";
import { rejectUnlessDestroyed, warnOfEarlyEnd } from "../../operations/guards/rejection.ts";
import { hookLog } from "../../operations/hooks/hooks.ts";
import { passedRefusals } from "../../operations/hooks/passed-refusals.ts";
import { watchRefusals } from "../../operations/hooks/strict-preview.ts";
import { withRunningVersions } from "../../operations/observed/running-release.ts";
import { earlierVersionsOfStaging } from "../charts/earlier-versions.compat.ts";
import { keptDefaults } from "../charts/kept-defaults.ts";
import { holdCharts, stagedChanges } from "../charts/staged-charts.ts";
import { storedCharts } from "../charts/stored-charts.ts";
import { type ComposedCheck, checkPlan, type RunKind } from "../guards/cluster-guards.ts";
import { withConfirmedSecureBoot } from "../guards/nodes/secure-boot.ts";
import { guardLostVms, withVmRecords } from "../guards/proxmox/vm-ownership.ts";
import { type PlannedCanaries, pauseAtCanaries } from "../guards/upgrades/canaries.ts";
import { type ClusterPlan, checkCluster, type Existing, planCluster } from "../plan/plan.ts";
import { expectedSecrets, inheritedKeys } from "../plan/secrets.ts";
import { clusterOutputsIn } from "../read/cluster-outputs.ts";
import { deployedIn } from "../read/deployed.ts";
import { withLocatedMachines } from "../read/located-machines.ts";
import { readSecrets } from "../read/read-secrets.ts";
import { readStateOf } from "../read/read-state.ts";
import { readSharedSecrets } from "../read/shared-facts.ts";
import { writtenConfig } from "../read/stack-config.ts";
import { holdRelease } from "../staging/hold-release.ts";
import { withKeptNamespaces } from "./kept-namespaces.ts";
import { pendingReleaseWarning } from "./pending-release.ts";
import { plannedReleases } from "./planned-releases.ts";
import type { ClusterRun } from "./run.ts";
import type { StackInputs } from "./stack-inputs.ts";

/** Everything that the components are built from. */
export interface CheckedPlan extends ClusterPlan, ClusterRun {
  deployed: Located;
  /** Outputs of the stack `shared`, with the cluster's current release while it waits for another cluster. */
  published: SharedFacts;
  canaries?: PlannedCanaries;
  releases?: ReadonlyMap<string, ReleaseOptions>;
  /** Whether a release waits that changes nothing on the canaries. @default false */
  isReleasePaused?: true;
  /** Keys that `publicKey` has had. @default none */
  retiredKeys?: string[];
  /** The check that needs the result of `compose`; undefined if all checks have passed. */
  checkComposed: ComposedCheck | undefined;
  /** Secrets of the stack, by configuration key. */
  secrets: Record<string, pulumi.Output<string>>;
}

/** @throws ConfigError with the problems of the plan */
export async function checkedPlan(
  stack: string,
  files: StackFiles,
  {
    available,
    guests: listed,
    deployed: observed,
    owned,
    reference,
  }: StackInputs & { reference: pulumi.StackReference },
  args: ClusterRun,
): Promise<CheckedPlan> {
  const own = files.clusters[stack];
  // An import expects VMs that the state does not have.
  const guests = args.importing ? [] : listed;
  const deployed = await withLocatedMachines(observed, stack, files);
  args.leftovers.nodes = deployed.nodes;
  if (!args.importing) await guardLostVms(stack, deployed, owned, args.destroying);

  if (!args.correctsState) watchRefusals();
  const isPreview = pulumi.runtime.isDryRun();
  const { kind, pause, confirmed }: Target = args.destroying
    ? { kind: "destroy" }
    : await targetOf(stack, files, { available, guests, deployed }, args, isPreview);
  const { held, canaries } = pause ?? {};
  const published = held?.published ?? available;
  // An imported cluster is not new, and can already run the add-ons.
  const kept = keptDefaults(own, args.importing && !deployed.outputs ? undefined : deployed, published.defaults);
  const existing = { published, isHeld: held !== undefined, kept, guests, groups: args.groups };
  const destroying = kind === "destroy";
  // A destroy does not compare the stack file with the deployed resources, which can differ from it.
  const known = { ...existing, ...(destroying ? { destroying } : { deployed: confirmed }) };
  const pending =
    isPreview && confirmed && pendingReleaseWarning(stack, files, available, { ...existing, deployed: confirmed });
  if (pending) hookLog("warn")(pending);
  const planWith = planner(stack, files, isPreview && kind === "up" && deployed.nodes.size > 0);
  const first = await planWith(known);
  const noPlugin = kind === "up" ? await whyNoPlugin(first, deployed) : undefined;
  if (noPlugin) hookLog("warn")(noPlugin);
  const ofStaging =
    kind === "up" ? await earlierVersionsOfStaging(first, storedCharts(deployed), readCluster) : undefined;
  const compared = { ...known, kept: ofStaging ?? kept, keepsBuiltInBarman: noPlugin !== undefined };
  const wanted = noPlugin || ofStaging ? await planWith(compared) : first;
  const changes = kind === "up" ? stagedChanges(wanted, deployed) : [];
  const releaseWait = held && { cause: "the cluster keeps its release" };
  const { heldCharts, warnings } = await holdCharts(wanted.config, changes, readCluster, releaseWait);
  for (const warning of warnings) hookLog("warn")(warning.text, warning);
  const staged = heldCharts ? await planWith({ ...compared, heldCharts }) : wanted;
  const plan = await withKeptNamespaces(staged, deployed, kind);
  const releases = await plannedReleases(plan, deployed, kind === "up" && args.isRefreshed);
  const recorded = withVmRecords(deployed, args.ownVms, owned, plan);
  const found = {
    releases,
    deployed: recorded,
    owned,
    confirmed,
    guests,
    published,
    available,
    canaries,
    heldBecause: held?.reason,
  };
  const checkComposed = await checkPlan(kind, { ...found, stack, plan, run: args, isPreview, warn: hookLog("warn") });
  const history = historyIn(clusterOutputsIn(args.apiContext.state));
  const retiredKeys = destroying ? [] : await checkRetiredKeys(stack, history, bucketOf(plan.config), reference);
  const inherited = await readSharedSecrets(reference, inheritedKeys(plan), args.afterShared);
  return {
    ...args,
    deployed: recorded,
    ...(kind === "up" ? withParkedClusters(plan, deployed, guests, hookLog("warn")) : plan),
    destroying,
    published,
    canaries,
    isReleasePaused: pause?.isIdle,
    releases,
    retiredKeys,
    checkComposed,
    secrets: readSecrets(expectedSecrets(plan), stack, inherited, writtenConfig(args.folder, stack)),
  };
}

/**
 * Returns a function that plans the cluster, and throws a ConfigError with its problems.
 * @param showsRefusedPlan whether the run continues after refusals that leave a usable plan, and fails at its end
 */
function planner(
  stack: string,
  files: StackFiles,
  showsRefusedPlan: boolean,
): (existing: Existing) => Promise<ClusterPlan> {
  const reported = new Set<GuardName>();
  return async (existing) => {
    if (!showsRefusedPlan) return planCluster(stack, files, existing);
    const { plan, problems, refusedBy = [] } = checkCluster(stack, files, existing);
    if (
      !plan ||
      !refusedBy.every((guard): guard is GuardName => guard !== undefined && guards[guard].preview === "fails")
    ) {
      warnOfEarlyEnd();
      throw new ConfigError(problems);
    }
    for (const guard of refusedBy) {
      if (reported.has(guard)) continue;
      reported.add(guard);
      const own = problems.filter((_, index) => refusedBy[index] === guard);
      await enforceOnPlan(stack, guard, refusals(new ConfigError(own).message));
    }
    return plan;
  };
}

async function readCluster(stack: string): Promise<Deployed> {
  return deployedIn(await readStateOf(stack));
}

/** The kind of a run, and the versions that it starts from and stops at. */
interface Target {
  kind: RunKind;
  pause?: Awaited<ReturnType<typeof pauseAtCanaries>>;
  /** A destroy does not ask the nodes. */
  confirmed?: Confirmed;
}

/** Without its command line, a destroy arrives here too. It continues after a refusal, which reveals it. */
async function targetOf(
  stack: string,
  files: StackFiles,
  { available, guests, deployed }: Omit<StackInputs, "owned"> & { deployed: Located },
  { groups, importing }: ClusterRun,
  isPreview: boolean,
): Promise<Target> {
  const own = files.clusters[stack];
  const staged = own && (await holdRelease(own, available, deployed, readCluster));
  const pause = await pauseAtCanaries(stack, files, available, deployed, staged);
  const refuse = async (name: "canaries" | "versions", problems: Problem[]): Promise<Target> => {
    const { message } = new ConfigError(problems);
    await rejectUnlessDestroyed(`${stack}-${name}`, message);
    // No other guard runs for a destroy, so an update with `--target` must change nothing.
    passedRefusals().add([{ ...refused(message), guard: name === "canaries" ? "canary-pause" : name }]);
    return { kind: "destroy", pause };
  };
  if (pause.problems.length > 0) return refuse("canaries", pause.problems);

  const published = pause.held?.published ?? available;
  const next = published.releases[own?.release ?? ""];
  const running = await withRunningVersions(deployed, next, isPreview);
  if (running !== deployed) {
    const existing = { published, isHeld: pause.held !== undefined, guests, groups, deployed: running };
    const { problems } = checkCluster(stack, files, existing);
    if (problems.length > 0) return refuse("versions", problems);
  }
  const confirmed: Confirmed = { ...(await withConfirmedSecureBoot(running, own, next)), isConfirmed: true };
  return { kind: importing ? "import" : "up", pause, confirmed };
}
