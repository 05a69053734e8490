/** Reads the stack files of a site for one run, and reports all their problems together. */

import * as pulumi from "@pulumi/pulumi";
import { annotateErrorsIn } from "../config/annotations.ts";
import { cli } from "../config/command-name.ts";
import type { StackFiles } from "../config/load.ts";
import { ConfigError, type Problem } from "../config/problems.ts";
import { programClusters } from "../config/program-clusters.ts";
import { withoutStackTrace } from "../operations/sdk-patches/failed-calls.ts";
import { isMocked } from "../operations/sdk-patches/mock-monitor.ts";
import { commandRun } from "./command-run.ts";
import { sharedStack } from "./names.ts";
import type { Outputs, ProgramOptions } from "./options.ts";
import { credentialProblems } from "./plan/credentials.ts";
import { checkCluster, problemsOfOthers, readSite } from "./plan/plan.ts";
import { namedChartProblems } from "./plan/release-charts.ts";
import { expectedSecrets, inheritedKeys } from "./plan/secrets.ts";
import { vnetRangeProblems } from "./plan/vnet-collisions.ts";
import { readSecrets } from "./read/read-secrets.ts";

/**
 * Calls `work` with the stack files.
 * @throws pulumi.RunError with all problems of all stack files, including those that `work` finds
 */
export async function withStackFiles(
  stack: string,
  options: ProgramOptions,
  work: (files: StackFiles) => Promise<Outputs>,
): Promise<Outputs> {
  const given = await options.own?.cluster;
  requireSameArguments(stack, given);
  let files: StackFiles | undefined;
  try {
    const settings = isMocked() ? undefined : options.env && { ...pulumi.runtime.allConfig(), ...options.env };
    const site =
      (given === undefined && options.files) ||
      readSite(stack, options.source ?? options.folder, settings, given, options.copies);
    files = site;
    const missing = options.files && settings ? credentialProblems(settings, site.shared) : [];
    const problems = [
      ...missing,
      ...(stack === sharedStack ? [...vnetRangeProblems(site), ...namedChartProblems(site)] : []),
    ];
    if (problems.length > 0) throw new ConfigError(problems);
    return await work(site);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw withoutStackTrace(error);
    const others = files ? [...missingSecretsOf(stack, files), ...problemsOfOthers([stack], files)] : [];
    const { message } = new ConfigError([...error.problems, ...others]);
    if (!isMocked()) annotateErrorsIn(message);
    throw new pulumi.RunError(message);
  }
}

/**
 * Fails if `Cluster` gets different arguments than the command read earlier. The command has already planned with
 * those, for example to render the files that it pushes.
 */
function requireSameArguments(stack: string, given: unknown): void {
  const run = commandRun.getStore();
  const read = run && programClusters(run.project).get(stack);
  if (read === undefined || JSON.stringify(read) === JSON.stringify(given)) return;
  throw new pulumi.RunError(
    `the arguments of Cluster differ between two runs of your program; read the stack's name and configuration inside the exported function, and use no random values or times; or deploy with ${cli("pulumi", stack)} up`,
  );
}

function missingSecretsOf(stack: string, files: StackFiles): readonly Problem[] {
  const { plan } = stack in files.clusters ? checkCluster(stack, files) : {};
  try {
    if (plan)
      readSecrets(
        expectedSecrets(plan).filter(({ configKey }) => !inheritedKeys(plan).includes(configKey)),
        stack,
      );
    return [];
  } catch (error) {
    return error instanceof ConfigError ? error.problems : [];
  }
}
