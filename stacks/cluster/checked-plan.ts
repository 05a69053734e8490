/** Plans a cluster and checks the plan against what runs. */

import * as pulumi from "@pulumi/pulumi";
import { ConfigError, clusterKey, locate, type StackFiles, stackFileName } from "../../config/index.ts";
import type { Problem } from "../../config/problems.ts";
import type { Deployed, SharedFacts } from "../../facts/facts.ts";
import type { Confirmed, Located } from "../../facts/observed.ts";
import { historyIn } from "../../operations/backup/retired-keys.ts";
import { rejectUnlessDestroyed } from "../../operations/guards/rejection.ts";
import { hookLog } from "../../operations/hooks/hooks.ts";
import { withRunningVersions } from "../../operations/picture/running-release.ts";
import { holdCharts, stagedChanges } from "../charts/staged-charts.ts";
import { type PlannedCanaries, pauseAtCanaries } from "../checks/canaries.ts";
import { checkRetiredKeys } from "../checks/retired-keys.ts";
import { withConfirmedSecureBoot } from "../checks/secure-boot.ts";
import { holdRelease } from "../checks/staging.ts";
import { reusedIdProblems } from "../checks/vm-id-conflicts.ts";
import { bucketOf } from "../plan/backups/settings.ts";
import { type ClusterPlan, checkCluster, planCluster } from "../plan/plan.ts";
import { expectedSecrets, inheritedKeys } from "../plan/secrets.ts";
import { clusterOutputsIn } from "../read/cluster-outputs.ts";
import { deployedIn } from "../read/deployed.ts";
import { withLocatedMachines } from "../read/located-machines.ts";
import { readSecrets } from "../read/read-secrets.ts";
import { readStateOf } from "../read/read-state.ts";
import { readSharedSecrets } from "../read/shared-facts.ts";
import { whyNoPlugin } from "./built-in-barman.ts";
import { withKeptNamespaces } from "./kept-namespaces.ts";
import { checkPlan, type RunKind } from "./plan-checks.ts";
import type { ClusterRun } from "./run.ts";
import type { Surroundings } from "./surroundings.ts";

/** Everything that the components are built from. */
export interface CheckedPlan extends ClusterPlan, ClusterRun {
  deployed: Located;
  /** Outputs of the stack `shared`, with the cluster's current release while it waits for another cluster. */
  published: SharedFacts;
  canaries?: PlannedCanaries;
  /** Whether a release waits that changes nothing on the canaries. @default false */
  isReleasePaused?: true;
  /** Keys that `publicKey` has had. @default none */
  retiredKeys?: string[];
  /** Secrets of the stack, by configuration key. */
  secrets: Record<string, pulumi.Output<string>>;
}

/** @throws ConfigError with the problems of the plan */
export async function checkedPlan(
  stack: string,
  files: StackFiles,
  { available, guests, deployed: observed, reference }: Surroundings & { reference: pulumi.StackReference },
  args: ClusterRun,
): Promise<CheckedPlan> {
  const own = files.clusters[stack];
  const deployed = await withLocatedMachines(observed, stack, files);
  args.leftovers.nodes = deployed.nodes;
  const reused = reusedIdProblems(deployed, own?.name ?? stack, guests);
  if (reused.length > 0) throw new ConfigError(locate(reused, stackFileName(stack), clusterKey));

  const isPreview = pulumi.runtime.isDryRun();
  const { kind, pause, confirmed }: Target = args.destroying
    ? { kind: "destroy" }
    : await targetOf(stack, files, { available, guests, deployed }, args, isPreview);
  const { held, canaries } = pause ?? {};
  const published = held?.published ?? available;
  const existing = { published, isHeld: held !== undefined, guests, groups: args.groups };
  const destroying = kind === "destroy";
  // A destroy does not compare the stack file with the deployed resources, which can differ from it.
  const known = { ...existing, ...(destroying ? { destroying } : { deployed: confirmed }) };
  const first = planCluster(stack, files, known);
  const noPlugin = kind === "up" ? await whyNoPlugin(first, deployed) : undefined;
  if (noPlugin) hookLog("warn")(noPlugin);
  const compared = { ...known, keepsBuiltInBarman: noPlugin !== undefined };
  const wanted = noPlugin ? planCluster(stack, files, compared) : first;
  const changes = kind === "up" ? stagedChanges(wanted, deployed) : [];
  const releaseWait = held && { cause: "the cluster keeps its release" };
  const { heldCharts, warnings } = await holdCharts(wanted.config, changes, readCluster, releaseWait);
  for (const warning of warnings) hookLog("warn")(warning.text, warning);
  const staged = heldCharts ? planCluster(stack, files, { ...compared, heldCharts }) : wanted;
  const plan = await withKeptNamespaces(staged, deployed, kind);
  const found = { deployed, confirmed, guests, published, canaries, heldBecause: held?.reason };
  await checkPlan(kind, { ...found, stack, plan, run: args, isPreview, warn: hookLog("warn") });
  const history = historyIn(clusterOutputsIn(args.apiContext.state));
  const retiredKeys = destroying ? [] : await checkRetiredKeys(stack, history, bucketOf(plan.config), reference);
  const inherited = await readSharedSecrets(reference, inheritedKeys(plan), args.afterShared);
  return {
    ...args,
    deployed,
    ...plan,
    destroying,
    published,
    canaries,
    isReleasePaused: pause?.isIdle,
    retiredKeys,
    secrets: readSecrets(expectedSecrets(plan), stack, inherited),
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

/** Pulumi does not announce a destroy to the program. Only a destroy continues after a refusal, which reveals it. */
async function targetOf(
  stack: string,
  files: StackFiles,
  { available, guests, deployed }: Surroundings & { deployed: Located },
  { groups, importing }: ClusterRun,
  isPreview: boolean,
): Promise<Target> {
  const own = files.clusters[stack];
  const staged = own && (await holdRelease(own, available, deployed, readCluster));
  const pause = await pauseAtCanaries(stack, files, available, deployed, staged);
  const refuse = async (name: string, problems: Problem[]): Promise<Target> => {
    await rejectUnlessDestroyed(`${stack}-${name}`, new ConfigError(problems).message);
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
