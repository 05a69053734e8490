import * as pulumi from "@pulumi/pulumi";
import { aboutStack } from "../config/hint-context.ts";
import type { StackFiles } from "../config/load.ts";
import { ConfigError, type Problem } from "../config/problems.ts";
import { withoutStackTrace } from "../operations/sdk-patches/failed-calls.ts";
import { isMocked } from "../operations/sdk-patches/mock-monitor.ts";
import { checkSdk, sdkWarnings } from "../operations/sdk-patches/supported-sdk.ts";
import { registerAllResources } from "../operations/sdk-patches/whole-program.ts";
import { requireRehearsalBackend } from "./checks/rehearsal.ts";
import { fleetRun } from "./fleet-run.ts";
import { guardedStack } from "./guards/stack-guard.ts";
import { mockedStack } from "./mocked-stack.ts";
import { sharedStack } from "./names.ts";
import type { Outputs, ProgramOptions } from "./options.ts";
import { credentialProblems } from "./plan/credentials.ts";
import { checkCluster, problemsOfOthers, readSite } from "./plan/plan.ts";
import { namedChartProblems } from "./plan/release-charts.ts";
import { expectedSecrets, inheritedKeys } from "./plan/secrets.ts";
import { vnetRangeProblems } from "./plan/vnet-collisions.ts";
import { readExistingImages } from "./read/existing-images.ts";
import { readSecrets } from "./read/read-secrets.ts";
import { withClosingSummary } from "./summary/closing-summary.ts";

/**
 * Runs the program of the current stack: `shared`, or a cluster.
 * @throws pulumi.RunError with all problems of all stack files; it is shown without a stack trace
 */
export async function program(options: ProgramOptions): Promise<Outputs> {
  checkSdk();
  for (const warning of sdkWarnings()) void pulumi.log.warn(warning);
  if (!isMocked()) requireRehearsalBackend(options.folder);
  const name = pulumi.getStack();
  const run = (): Promise<Outputs> => runStack(name, options);
  // `orrery` prints the summary itself.
  const hasSummary = !isMocked() && !fleetRun.getStore() && pulumi.runtime.isDryRun();
  return aboutStack({ name, hasArguments: options.own?.cluster !== undefined }, () =>
    hasSummary ? withClosingSummary(name, run) : run(),
  );
}

async function runStack(stack: string, options: ProgramOptions): Promise<Outputs> {
  let files: StackFiles | undefined;
  try {
    const settings = isMocked() ? undefined : options.env && { ...pulumi.runtime.allConfig(), ...options.env };
    const given = options.own?.cluster;
    const site =
      (given === undefined && options.files) || readSite(stack, options.source ?? options.folder, settings, given);
    files = site;
    const missing = options.files && settings ? credentialProblems(settings, site.shared) : [];
    const problems = [
      ...missing,
      ...(stack === sharedStack ? [...vnetRangeProblems(site), ...namedChartProblems(site)] : []),
    ];
    if (problems.length > 0) throw new ConfigError(problems);
    return await registerAllResources(async () =>
      isMocked()
        ? mockedStack(stack, site, options)
        : guardedStack(stack, await readExistingImages(stack, site, options.folder), options),
    );
  } catch (error) {
    if (!(error instanceof ConfigError)) throw withoutStackTrace(error);
    const others = files ? [...missingSecretsOf(stack, files), ...problemsOfOthers([stack], files)] : [];
    throw new pulumi.RunError(new ConfigError([...error.problems, ...others]).message);
  }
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
