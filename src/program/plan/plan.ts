/** Plans a cluster stack: everything that is known before the first resource is registered. */

import { relative } from "node:path";
import { machineRequirements } from "../../addons/plan/addon-plan.ts";
import { aboutSettingsOf } from "../../config/hint-context.ts";
import {
  type ClusterConfig,
  checkStackFiles,
  clusterKey,
  locate,
  type StackFiles,
  stackFileName,
  unknownName,
} from "../../config/index.ts";
import { ConfigError, describe, type Problem } from "../../config/problems.ts";
import { withWrittenIndexes } from "../../config/valid-part.ts";
import type { Decision } from "../../model/decisions.ts";
import type { GuardName } from "../../model/guards.ts";
import { checkConfigurations } from "../../talos/config/checks/index.ts";
import { withPatchedScheduling } from "../../talos/config/patches/patched-scheduling.ts";
import { repeatedSettings } from "../../talos/config/repeated-settings.ts";
import type { PatchContext } from "../../talos/config/types.ts";
import { withSourcePositions } from "../../util/source-positions.ts";
import { planFacts } from "./cluster-facts.ts";
import type { ClusterPlan } from "./cluster-plan.ts";
import { credentialProblems } from "./credentials.ts";
import { checkedLookups, deadlockProblems, localNameProblems } from "./dns/name-problems.ts";
import { type Draft, draftOf, type Existing } from "./draft.ts";
import { withEditLines } from "./edit-lines.ts";
import { unlessAccepted } from "./guards/accepted-risks.ts";
import { undecidedReaders } from "./guards/addons/login-readers.ts";
import { sharedClaimDecisions } from "./guards/addons/shared-claims.ts";
import { hazardsOf, splitHazards } from "./guards/hazards.ts";
import { openDecisions } from "./guards/open-decisions.ts";
import { checkAddonFolders } from "./guards/storage/addon-folders.ts";
import { unusedRiskWarnings } from "./guards/unused-risks.ts";
import { planNodeImages } from "./images/node-images.ts";
import { type Machines, planMachines } from "./machines.ts";
import { checkOwnFiles } from "./neighbor-files.ts";
import { netbootProblems } from "./netboot.ts";
import { withoutRangeEffects } from "./network/range-causes.ts";
import { planningSteps } from "./planning.ts";
import { completeAddons, completePlan, planPlatform } from "./platform.ts";
import type { Site } from "./site.ts";

export type { ClusterPlan, Existing };

/**
 * Plans a cluster stack.
 * @throws ConfigError with all problems of the stack, including conflicts with other stacks, the hosts and the deployed
 * cluster
 */
export function planCluster(stack: string, files: StackFiles, existing?: Existing): ClusterPlan {
  const { plan, problems } = checkCluster(stack, files, existing);
  if (!plan || problems.length > 0) throw new ConfigError(problems);
  return plan;
}

/**
 * Reads the stack files of a folder for one stack.
 * @param env environment with the credentials for Proxmox VE; not checked if undefined
 * @param value the stack's cluster, if the program defines it
 * @param copies folder with earlier copies of the stack files, which replace the invalid files of other stacks
 * @throws ConfigError with all problems of all files, including those in the plan of this stack
 */
export function readSite(
  stack: string,
  folder: string,
  env?: Record<string, string | undefined>,
  value?: unknown,
  copies?: string,
): StackFiles {
  const given = value === undefined ? "none" : { stack, value };
  const checked = copies
    ? checkOwnFiles({ project: folder, work: copies }, [stack], "rescue", given)
    : checkStackFiles(folder, given);
  const { shared, clusters, created, missingClusters } = checked;
  const problems = checked.problems.concat(missingClusters.get(stack) ?? []);
  if (!shared) throw new ConfigError(problems);
  const files = { shared, clusters, created };
  const missing = env ? credentialProblems(env, shared) : [];
  if (problems.length === 0 && missing.length === 0) return files;
  const own = stack in clusters ? checkCluster(stack, files).problems : [];
  const later = [...own, ...problemsOfOthers([stack], files)].filter((problem) => !isBelow(problem, problems));
  throw new ConfigError([...problems, ...later, ...missing]);
}

/**
 * Returns whether a problem is at or below a path that was already reported. The invalid value there was replaced with
 * its default only to find more problems.
 */
function isBelow({ file, path }: Problem, reported: readonly Problem[]): boolean {
  return reported.some(
    (other) =>
      other.file === file &&
      (path === other.path || /^[.[]/.test(path.slice(other.path.length))) &&
      path.startsWith(other.path),
  );
}

/**
 * Returns problems in the plans of other stacks, so that a failing run reports all of them. Each stack is planned
 * alone, because conflicts are reported for the stacks of the run.
 */
export function problemsOfOthers(stacks: readonly string[], { shared, clusters }: StackFiles): Problem[] {
  return Object.entries(clusters)
    .filter(([stack]) => !stacks.includes(stack))
    .flatMap(([stack, config]) => checkCluster(stack, { shared, clusters: { [stack]: config } }).problems);
}

interface Checked {
  plan?: ClusterPlan;
  problems: Problem[];
  /** The safety check that has found each problem; undefined for an invalid setting. Absent without a plan. */
  refusedBy?: (GuardName | undefined)[];
}

/**
 * Plans a cluster stack. If the stack has problems, the returned plan is only good for finding further ones, such as
 * missing secrets. An unexpected error becomes a problem of the stack file, so that the user knows where to look.
 */
export function checkCluster(stack: string, site: Site, existing: Existing = {}): Checked {
  try {
    const checked = aboutSettingsOf(stack, () => tryCluster(stack, site, existing));
    const problems = withWrittenIndexes(checked.problems, site.clusters[stack], clusterKey);
    return { ...checked, problems: withEditLines(problems, stack, site.clusters[stack]) };
  } catch (error) {
    const { message, stack: trace = "" } =
      error instanceof Error ? withSourcePositions(error) : new Error(String(error));
    const [place] = trace.match(/[\w./-]+\.ts:\d+/) ?? [];
    const problem = {
      path: "",
      message: `cannot be planned: ${message}`,
      hint: `check the last change to this file; the program failed${place ? ` at ${relative(process.cwd(), place)}` : ""}`,
    };
    return { problems: locate([problem], stackFileName(stack), clusterKey) };
  }
}

/**
 * Runs the planning steps. Each step continues after the problems of earlier steps, so that one run reports all of
 * them.
 */
function tryCluster(stack: string, site: Site, existing: Existing): Checked {
  const written = site.clusters[stack];
  const file = stackFileName(stack);
  if (!written) {
    const problems = unknownName("", stack, "cluster", Object.keys(site.clusters));
    return { problems: problems.map((problem) => ({ file, ...problem })) };
  }
  const draft = draftOf(stack, amendSettings(stack, written, site), site, existing);
  const { config, shared } = draft;
  const machines = planMachines(draft);
  // If the release name is unknown, plan with any release, so that the same error also lists the add-ons' problems.
  const release = shared.releases[config.release] ?? Object.values(shared.releases)[0];
  if (!release) return { problems: locate(draft.problems, file, clusterKey) };

  const facts = planFacts(draft, machines, release);
  const readers = undecidedReaders(config, draft.known, draft.delivered);
  const { own, patchRisks } = planSoftware(draft, machines, facts, readers.config);
  const complete = completePlan({ ...draft, config: readers.config }, own);
  const plan = checkPlan(draft, complete, readers.decisions, patchRisks);

  const reported = withoutRangeEffects(draft.problems, machines.addressProblems, config);
  return {
    plan,
    problems: locate(reported, file, clusterKey),
    refusedBy: reported.map((problem) => draft.guards.guardOf.get(problem)),
  };
}

/** Adds the settings that follow from the patches, and those that features need. */
function amendSettings(stack: string, written: ClusterConfig, { shared }: Site): ClusterConfig {
  const own = withPatchedScheduling(written, stack);
  return planningSteps("settings").reduce((config, amend) => amend(config, shared), own);
}

/**
 * Plans the add-ons, and the images and configurations of the nodes, which depend on each other.
 * @param ofAddons the settings for the add-ons, which keep deployed values until the user has fixed or accepted a risk
 */
function planSoftware(
  draft: Draft,
  { addressProblems }: Machines,
  facts: ClusterPlan["facts"],
  ofAddons: ClusterConfig,
): { own: ClusterPlan; patchRisks: PatchRisk[] } {
  const { config, shared, site, existing } = draft;
  const platform = planPlatform({ ...draft, config: ofAddons }, facts);
  const requirements = machineRequirements(platform.addons);
  const context = { facts, config, shared, requirements, deployed: existing.deployed };
  const imageWarnings = planImages(draft, context);
  const addons = completeAddons(draft, context, platform.addons, (other) => planAlone(other, draft));
  const { patchWarnings = [], patchRisks = [] } = addressProblems.length === 0 ? checkPatches(draft, context) : {};
  const warnings = withoutEmpty({ patchWarnings, imageWarnings });
  return { own: { facts, ...platform, addons, config, shared: site.shared, ...warnings }, patchRisks };
}

/**
 * Adds the problems of a complete plan to the draft. Returns the plan with its warnings, and with the risks that the
 * user must still fix or accept in the stack file.
 */
function checkPlan(draft: Draft, plan: ClusterPlan, ofLogins: Decision[], patchRisks: PatchRisk[]): ClusterPlan {
  const nameWarnings = checkNames(draft, plan);
  const { folderDecisions, folderWarnings } = checkAddonFolders(draft, plan);
  const checked = { ...plan, ...withoutEmpty({ tolerated: checkHazards(draft, plan) }) };
  const decisionsOf = (planned: ClusterPlan): Decision[] => [
    ...openDecisions(planned, draft.known, draft.existing.guests, draft.site.clusters),
    ...ofLogins,
    ...patchRisks.flatMap(({ name, risk, fix }) => unlessAccepted(planned.config, name, risk, fix)),
  ];
  const decisions = [...decisionsOf(checked), ...folderDecisions, ...sharedClaimDecisions(draft, plan)];
  const riskWarnings = unusedRiskWarnings(draft, checked, decisionsOf);
  return { ...checked, ...withoutEmpty({ nameWarnings, folderWarnings, riskWarnings, decisions }) };
}

/**
 * Gives each node in `context.facts` its image. It runs after the add-ons are planned, because they can load the kernel
 * modules that extensions need.
 * @returns warnings
 */
function planImages(draft: Draft, context: PatchContext): string[] {
  const images = planNodeImages(context, context.deployed);
  context.facts.nodes = images.nodes;
  const repeated = new Set([...images.repeatedInstallers, ...repeatedSettings(context)]);
  draft.problems = [
    ...draft.problems.filter(({ path }) => !repeated.has(path)),
    ...images.problems,
    ...netbootProblems(draft.stack, context, draft.site.clusters),
  ];
  return images.warnings;
}

function planAlone(stack: string, { site, shared }: Draft): ClusterPlan | undefined {
  return checkCluster(stack, { shared, clusters: { [stack]: site.clusters[stack] as ClusterConfig } }).plan;
}

interface PatchRisk extends Omit<Decision, "accept"> {
  /** Its key in `acceptRisks`. */
  name: string;
}

/** Checks the machine configurations that the patches produce. */
function checkPatches(draft: Draft, context: PatchContext): { patchWarnings: string[]; patchRisks: PatchRisk[] } {
  const { problems, warnings, risks = [] } = checkConfigurations(context, draft.problems);
  draft.problems.push(...problems);
  const patchRisks = risks.map(({ risk = "", path, message, hint = "", needsNewNodes }) => {
    const fix = needsNewNodes ? `${hint}, and replace the nodes that already have it` : hint;
    return { name: risk, risk: `${path} ${message}`, fix };
  });
  const accepted = risks.filter(({ risk = "" }) => draft.config.acceptRisks?.[risk]).map(describe);
  return { patchWarnings: warnings.filter((text) => !accepted.includes(text)), patchRisks };
}

/** Checks that the cluster can resolve the names that it uses. @returns warnings */
function checkNames({ site, config, existing, problems }: Draft, plan: ClusterPlan): string[] {
  const lookups = checkedLookups(plan);
  problems.push(...deadlockProblems(lookups, plan));
  const unresolved = localNameProblems(lookups, site);
  const isNew = existing.deployed?.nodes.size === 0 && !config.kept;
  // Only warn for an existing cluster, because it may work with public DNS records that were created by hand.
  if (!isNew) return unresolved.map(describe);
  problems.push(...unresolved);
  return [];
}

/** Refuses new harmful settings. @returns the harmful settings that the cluster has, or might have, already */
function checkHazards(draft: Draft, plan: ClusterPlan): Problem[] {
  const ofNewCluster = planningSteps("newClusterProblems").flatMap((find) => find(draft));
  const { refused, tolerated } = splitHazards(hazardsOf(plan, draft.known, ofNewCluster));
  draft.problems.push(...draft.guards.by("harmful-settings", refused));
  draft.problems.push(...planningSteps("guards").flatMap((guard) => guard(plan, draft)));
  return tolerated;
}

function withoutEmpty<T extends Record<string, unknown[]>>(lists: T): Partial<T> {
  return Object.fromEntries(Object.entries(lists).filter(([, list]) => list.length > 0)) as Partial<T>;
}
