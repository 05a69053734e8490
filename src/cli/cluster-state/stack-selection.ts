/** Selects the stacks that a command acts on, validates their stack files, and plans their clusters. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { unencryptedSecrets } from "../../config/ciphertexts.ts";
import {
  checkStackFiles,
  clusterKey,
  clusterStacksIn,
  renameHint,
  type StackFiles,
  stackFileName,
} from "../../config/load.ts";
import { ConfigError, type Problem } from "../../config/problems.ts";
import { suggestion } from "../../config/suggest.ts";
import { readText } from "../../config/text-file.ts";
import { sharedStack } from "../../program/names.ts";
import { checkOwnFiles, type Purpose } from "../../program/plan/neighbor-files.ts";
import { type ClusterPlan, checkCluster, problemsOfOthers } from "../../program/plan/plan.ts";
import { namedChartProblems } from "../../program/plan/release-charts.ts";
import { sidesOf } from "../../program/plan/site.ts";
import { type RunRequest, UsageError } from "../command-line/arguments.ts";
import { environmentProblems, secretProblems } from "../engine/stack-secrets.ts";
import { foldersOf } from "../project/folders.ts";
import { refuseOtherName } from "../project/other-names.ts";
import { checkForReading } from "../project/own-files.ts";
import { clusterFiles } from "./cluster-files.ts";
import { emptyFileHint, withoutPlan } from "./program-clusters.ts";

export interface Selection {
  files: StackFiles;
  /** Stacks to process, including `shared` if the command needs it. */
  stacks: string[];
  plans: Record<string, ClusterPlan>;
  /** Text of the stack files, which can change during a run. */
  texts: Record<string, string>;
  /** Reasons why a request for all stacks skips some stack files. */
  skipped: string[];
  /** Requested stacks whose files have no cluster, with that problem. A program can define it. */
  withoutCluster: Map<string, Problem>;
  /** Problems that don't stop a request with a `purpose`. */
  ignored: Problem[];
}

type SelectionRequest = Pick<RunRequest, "verb" | "stacks" | "lab" | "only"> & {
  /** Whether the caller reads the clusters that programs define from their states. @default false */
  readsStates?: boolean;
  /**
   * Ignores the problems of the clusters that the request doesn't name. Without names, a cluster with problems has no
   * plan. @default all files must be valid
   */
  purpose?: Purpose;
};

/**
 * Finds the stacks of a request and validates all stack files before anything is started.
 * @throws UsageError if a stack has no file
 * @throws ConfigError with all problems of all files
 */
export function select(project: string, request: SelectionRequest): Selection {
  const { selection, problems } = checkSelection(project, request);
  if (!selection || problems.length > 0) throw new ConfigError(problems);
  return selection;
}

/**
 * Like {@link select}, but returns the problems. If there are any, the selection is only good for further validation.
 * @throws UsageError if a stack has no file
 */
export function checkSelection(
  project: string,
  request: SelectionRequest,
): { selection?: Selection; problems: Problem[] } {
  const { purpose } = request;
  const folders = foldersOf(project, request.lab);
  const checked = purpose
    ? checkOwnFiles(folders, request.stacks, purpose)
    : { ...checkStackFiles(project), ignored: [] as Problem[] };
  const { ignored } = checked;
  const invalid = clusterStacksIn(project).filter(
    (name) => !request.stacks.includes(name) && ignored.some(({ file }) => file === stackFileName(name)),
  );
  const clusters = [...new Set([...Object.keys(checked.clusters), ...invalid])];
  const isNamed = request.stacks.length > 0;
  const withoutCluster = new Map(
    [...checked.missingClusters].filter(([name]) => !isNamed || request.stacks.includes(name)),
  );
  const problems = [...checked.problems];
  if (isNamed && !request.readsStates) problems.push(...[...withoutCluster.values()].map(withoutPlan));
  const stacks = stacksOf(
    project,
    request,
    [...clusters, ...(request.readsStates ? checked.missingClusters.keys() : [])],
    problems,
  );
  const plans: Record<string, ClusterPlan> = {};
  // The lab has its own secrets, and `status` does not run the program.
  const needsSecrets = !request.lab && request.verb !== "status";
  if (checked.shared) {
    const files = { shared: checked.shared, clusters: checked.clusters, created: checked.created };
    // An invalid stack file can be the one that defines an add-on.
    if (problems.length + ignored.length === 0) problems.push(...namedChartProblems(files));
    // A stack only counts if its kubeconfig has the planned endpoint: after an ID change, the file describes another
    // cluster.
    const deployedStacks = sidesOf(files).flatMap(({ stack, plan }) => {
      const { kubeconfig } = clusterFiles(folders, stack);
      return existsSync(kubeconfig) && readFileSync(kubeconfig, "utf8").includes(plan.endpoint) ? stack : [];
    });
    const site = { ...files, deployedStacks };
    const valid = stacks.filter((name) => name in checked.clusters && !invalid.includes(name));
    for (const stack of valid) {
      const found = purpose === "read" ? checkForReading(stack, site) : { ...checkCluster(stack, site), ignored: [] };
      const { plan, problems: own } = found;
      ignored.push(...found.ignored);
      if (purpose === "read" && !isNamed && own.length > 0) {
        ignored.push(...own);
        continue;
      }
      problems.push(...own);
      if (!plan) continue;
      plans[stack] = plan;
      if (needsSecrets) problems.push(...secretProblems(stack, textOf(project, stack), plan, project));
    }
    const readable = stacks.filter((name) => name === sharedStack || valid.includes(name));
    const texts = Object.fromEntries(readable.map((stack) => [stack, textOf(project, stack)]));
    if (needsSecrets) problems.push(...Object.entries(texts).flatMap((each) => unencryptedSecrets(...each)));
    if (needsSecrets) problems.push(...environmentProblems(process.env, checked.shared, Object.values(texts)));
    const skipped = request.readsStates ? [] : [...withoutCluster].map(([name, missing]) => skippedFile(name, missing));
    if (problems.length > 0) problems.push(...ignored, ...problemsOfOthers(stacks, files));
    return { selection: { files, stacks, plans, texts, skipped, withoutCluster, ignored }, problems };
  }
  return { problems };
}

function stacksOf(project: string, request: SelectionRequest, clusters: string[], problems: Problem[]): string[] {
  const known = [sharedStack, ...clusters];
  // The stack may exist if a file cannot be read; the file's problems are reported instead.
  const invalidFiles = problems.map(({ file }) => file);
  for (const stack of request.stacks) {
    if (known.includes(stack) || invalidFiles.includes(stackFileName(stack))) continue;
    refuseOtherName(project, stack);
    const file = stackFileName(stack);
    const way =
      request.verb === "destroy" ? `destroying a cluster requires its stack file; restore ${file}` : undefined;
    const hint = renameHint(project, stack) ?? suggestion(stack, known) ?? (request.readsStates ? emptyFileHint : way);
    throw new UsageError(
      `unknown stack "${stack}": ${file} does not exist; available: ${known.join(", ")}${hint ? `; ${hint}` : ""}`,
    );
  }
  if (request.stacks.length === 0) return known;
  const withShared = (request.verb === "up" || request.verb === "preview") && !request.only;
  return [...new Set(withShared ? [sharedStack, ...request.stacks] : request.stacks)];
}

export function skippedFile(stack: string, missing: Problem): string {
  const hint = missing.hint ?? "restore it, or use pulumi for this stack if your program defines its cluster";
  return `skipped stack ${stack}, because ${stackFileName(stack)} has no ${clusterKey}; ${hint}`;
}

function textOf(project: string, stack: string): string {
  return readText(join(project, stackFileName(stack)));
}
