/** The stack files and states of a site, and the plans that result from changed files. */
import { type Defaults, newestDefaults } from "../../config/defaults.ts";
import type { StackFiles } from "../../config/load.ts";
import { ConfigError, describe, type Problem } from "../../config/problems.ts";
import type { Deployed } from "../../model/facts.ts";
import { keptDefaults } from "../../program/charts/kept-defaults.ts";
import { sharedStack } from "../../program/names.ts";
import { leakRisks } from "../../program/plan/guards/upgrades/known-leaks.ts";
import { type ClusterPlan, checkCluster } from "../../program/plan/plan.ts";
import { withValue } from "./edit-yaml.ts";
import type { VersionSources } from "./sources.ts";
import { type Part, type Place, partsOf } from "./versioned-parts.ts";

export interface Survey {
  project: string;
  files: StackFiles;
  /** The clusters to upgrade. The other clusters only constrain the releases that they share with these. */
  stacks: readonly string[];
  /** By stack; without those that have no state. */
  deployed: ReadonlyMap<string, Deployed>;
  /** Why the state of a stack cannot be read. */
  unreadable: ReadonlyMap<string, string>;
  /** Stacks whose settings are in a program. */
  programs: readonly string[];
  sources: VersionSources;
  /** The defaults that the site was created with. @default it is a new site */
  defaults?: Defaults;
}

export interface Planned {
  plan?: ClusterPlan;
  parts: Part[];
  problems: Problem[];
}

/** A version that `--update` writes. */
export interface Update {
  place: Place;
  from: string;
  to: string;
  /** All clusters that get it, including those that the command does not name. */
  clusters: string[];
  /** Doubt about the new version. @default it is known to fit */
  caveat?: string;
}

/** A setting that `up` only tolerates is a problem too. */
export function planIn(survey: Survey, stack: string, files: StackFiles = survey.files): Planned {
  const deployed = survey.deployed.get(stack);
  const kept = keptDefaults(files.clusters[stack], deployed, survey.defaults ?? newestDefaults);
  const { plan, problems } = checkCluster(stack, files, { deployed, kept });
  if (!plan && files === survey.files) throw new ConfigError(problems);
  return { plan, parts: plan ? partsOf(stack, plan) : [], problems: [...problems, ...(plan?.tolerated ?? [])] };
}

export function planAll(survey: Survey, files: StackFiles = survey.files): Map<string, Planned> {
  return new Map(Object.keys(files.clusters).map((stack) => [stack, planIn(survey, stack, files)]));
}

export function withUpdate(files: StackFiles, { place, to }: Pick<Update, "place" | "to">): StackFiles {
  const top = place.stack === sharedStack ? ["shared"] : ["clusters", place.stack];
  return place.paths.reduce((all, path) => withValue(all, { path: [...top, ...path], value: to }), files);
}

/** Describes the first reason for a refusal that a change of the files has caused. */
export function newProblem(before: Planned | undefined, after: Planned): string | undefined {
  const known = before?.problems.map(describe) ?? [];
  const problem = after.problems.find((each) => !known.includes(describe(each)));
  if (problem) return reasonOf(problem);
  const present = before?.plan ? leakRisks(before.plan) : [];
  return after.plan && leakRisks(after.plan).find((risk) => !present.includes(risk));
}

export function reasonOf({ file, path, message, allowed, hint }: Problem): string {
  return describe({ file, path, message, allowed, hint });
}

/** Returns the distinct names: a stack, or `<stack>/<downstream cluster>`. */
export function clustersOf(parts: readonly Pick<Part, "stack" | "downstream">[]): string[] {
  return [...new Set(parts.map(clusterOf))];
}

export function clusterOf({ stack, downstream }: Pick<Part, "stack" | "downstream">): string {
  return downstream ? `${stack}/${downstream}` : stack;
}
