/** Plans a cluster and checks the plan against what runs. */

import * as pulumi from "@pulumi/pulumi";
import { ConfigError, type StackFiles } from "../../config/index.ts";
import type { Problem } from "../../config/problems.ts";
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
import { checkPlan } from "../guards/cluster-guards.ts";
import type { RunKind } from "../guards/guard-context.ts";
import { withConfirmedSecureBoot } from "../guards/nodes/secure-boot.ts";
import { guardLostVms, withVmRecords } from "../guards/proxmox/vm-ownership.ts";
import { pauseAtCanaries } from "../guards/upgrades/canaries.ts";
import { type ClusterPlan, checkCluster, type Existing, planCluster } from "../plan/plan.ts";
import { expectedSecrets, inheritedKeys } from "../plan/secrets.ts";
import { deployedIn } from "../read/deployed.ts";
import { withLocatedMachines } from "../read/located-machines.ts";
import { readSecrets } from "../read/read-secrets.ts";
import { readStateOf } from "../read/read-state.ts";
import { readSharedSecrets } from "../read/shared-facts.ts";
import { writtenConfig } from "../read/stack-config.ts";
import { inTurn, runSteps } from "../run-steps.ts";
import { holdRelease } from "../staging/hold-release.ts";
import type { CheckedPlan } from "./checked-plan.ts";
import { withKeptNamespaces } from "./kept-namespaces.ts";
import { pendingReleaseWarning } from "./pending-release.ts";
import { plannedReleases } from "./planned-releases.ts";
import type { ClusterRun } from "./run.ts";
import type { StackInputs } from "./stack-inputs.ts";

/**
 * Reads the hosts and versions of the running machines, plans the cluster, and runs the guards on that plan.
 * @throws ConfigError with the problems of the plan
 */
export async function checkedPlan(
  stack: string,
  files: StackFiles,
  inputs: StackInputs & { reference: pulumi.StackReference },
  run: ClusterRun,
): Promise<CheckedPlan> {
  // Read where the machines are, and which versions they run.
  const { available, owned, reference } = inputs;
  const { mode, caller } = run;
  // An import ignores the guests on the hosts, because its own VMs aren't in the state yet and would be conflicts.
  const guests = mode.kind === "import" ? [] : inputs.guests;
  const located = await withLocatedMachines(inputs.deployed, stack, files);
  run.leftovers.nodes = located.nodes;
  if (mode.kind !== "import") await guardLostVms(stack, located, owned, mode.kind === "destroy");
  if (!caller.correctsState) watchRefusals();
  const isPreview = pulumi.runtime.isDryRun();
  const found = { available, guests, deployed: located };
  const target: Target =
    mode.kind === "destroy" ? { kind: "destroy" } : await targetOf(stack, files, found, run, isPreview);
  const { kind, pause, confirmed } = target;
  // `held` is set while the cluster keeps its deployed versions, because it waits for a staging cluster, or because the
  // upgrade pauses after the canaries (the nodes that are upgraded first).
  const { held, canaries } = pause ?? {};
  const published = held?.published ?? available;

  // Plan the cluster as plain values.
  const plan = await planFor(stack, files, { ...found, ...target, published, isPreview }, run);
  const releases = await plannedReleases(plan, located, kind === "up" && caller.isRefreshed);
  const deployed = withVmRecords(located, run.ownVms, owned, plan);

  // Check the plan against what runs.
  const seen = { available, published, guests, owned, deployed, confirmed, releases, canaries };
  const context = { ...seen, stack, plan, run, isPreview, heldBecause: held?.reason, warn: hookLog("warn") };
  const checkComposed = await checkPlan(kind, context);
  let amended = plan;
  for (const feature of runSteps())
    amended = (await feature.amend?.(amended, { ...context, kind, reference })) ?? amended;

  const inherited = await readSharedSecrets(reference, inheritedKeys(plan), caller.afterShared === true);
  return {
    ...run,
    deployed,
    ...amended,
    destroying: kind === "destroy",
    published,
    canaries,
    isReleasePaused: pause?.isIdle,
    releases,
    checkComposed,
    secrets: readSecrets(expectedSecrets(plan), stack, inherited, writtenConfig(run.folder, stack)),
  };
}

type Found = Omit<StackInputs, "owned"> & { deployed: Located };

/** Plans the cluster, and plans it again if some versions must stay, such as charts that wait for staging. */
async function planFor(
  stack: string,
  files: StackFiles,
  found: Found & Target & { published: SharedFacts; isPreview: boolean },
  { mode, groups }: ClusterRun,
): Promise<ClusterPlan> {
  const { available, published, guests, deployed, confirmed, kind, isPreview } = found;
  const held = found.pause?.held;
  // Treat the state of an imported cluster as unknown instead of empty, because it can already run the add-ons.
  const before = mode.kind === "import" && !deployed.outputs ? undefined : deployed;
  const kept = keptDefaults(files.clusters[stack], before, published.defaults);
  const existing = { published, isHeld: held !== undefined, kept, guests, groups };
  // A destroy does not compare the stack file with the deployed resources, which can differ from it.
  const known = { ...existing, ...(kind === "destroy" ? { destroying: true } : { deployed: confirmed }) };
  const pending =
    isPreview && confirmed && pendingReleaseWarning(stack, files, available, { ...existing, deployed: confirmed });
  if (pending) hookLog("warn")(pending);
  const planWith = planner(stack, files, isPreview && kind === "up" && deployed.nodes.size > 0);
  const first = await planWith(known);

  const ofFeatures = kind === "up" ? await inTurn((feature) => feature.replan?.(first, deployed)) : {};
  const ofStaging =
    kind === "up" ? await earlierVersionsOfStaging(first, storedCharts(deployed), readCluster) : undefined;
  const revised = { ...ofFeatures, ...(ofStaging && { kept: ofStaging }) };
  const compared = { ...known, ...revised };
  const wanted = Object.keys(revised).length > 0 ? await planWith(compared) : first;

  const changes = kind === "up" ? stagedChanges(wanted, deployed) : [];
  const releaseWait = held && { cause: "the cluster keeps its release" };
  const { heldCharts, warnings } = await holdCharts(wanted.config, changes, readCluster, releaseWait);
  for (const warning of warnings) hookLog("warn")(warning.text, warning);
  const staged = heldCharts ? await planWith({ ...compared, heldCharts }) : wanted;
  return withKeptNamespaces(staged, deployed, kind);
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
  /** The deployed cluster, with the versions that its nodes report. Absent in a destroy, which doesn't ask them. */
  confirmed?: Confirmed;
}

/**
 * Determines the kind of the run and its versions. If the program can't read Pulumi's command line, a destroy looks
 * like an `up` at first. A refused version then tells them apart: `rejectUnlessDestroyed` ends an `up`, but Pulumi
 * continues after it in a destroy.
 */
async function targetOf(
  stack: string,
  files: StackFiles,
  { available, guests, deployed }: Found,
  { groups, mode }: ClusterRun,
  isPreview: boolean,
): Promise<Target> {
  const own = files.clusters[stack];
  const staged = own && (await holdRelease(own, available, deployed, readCluster));
  const pause = await pauseAtCanaries(stack, files, available, deployed, staged);
  const refuse = async (name: "canaries" | "versions", problems: Problem[]): Promise<Target> => {
    const { message } = new ConfigError(problems);
    await rejectUnlessDestroyed(`${stack}-${name}`, message);
    // The run now counts as a destroy and skips the other checks. It could also be an `up --target` that skipped the
    // refusal, so remember the refusal to block every change.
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
  return { kind: mode.kind === "import" ? "import" : "up", pause, confirmed };
}
