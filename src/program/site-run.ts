/** Parts of every stack's run: the site's add-ons, transforms and stack files, and the checks of the SDK. */

import { resolve } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { writeStoredCommands } from "../../components/stored-commands.ts";
import { asTransformation } from "../../components/transforms.ts";
import { useAddonsOf } from "../addons/plan/addon-folder.ts";
import { aboutStack } from "../config/hint-context.ts";
import type { StackFiles } from "../config/load.ts";
import { messageOf } from "../model/message.ts";
import { programObjects } from "../operations/guards/own-objects/program-objects.ts";
import { engineCommand } from "../operations/hooks/engine-command.ts";
import { readOwnState } from "../operations/hooks/read-state.ts";
import { setMockedFolder } from "../operations/sdk-patches/mock-config.ts";
import { acceptHooksInMocks, isMocked } from "../operations/sdk-patches/mock-monitor.ts";
import { hideOwnFrames } from "../operations/sdk-patches/source-frames.ts";
import { checkSdk, sdkWarnings } from "../operations/sdk-patches/supported-sdk.ts";
import { registerAllResources } from "../operations/sdk-patches/whole-program.ts";
import { nodeProblem } from "../setup/node-features.js";
import { withoutTools } from "../util/run-tool.ts";
import { commandRun } from "./command-run.ts";
import { refuseDefaultKubernetes } from "./guards/default-provider.ts";
import { destroysAll } from "./guards/flags/flag-problems.ts";
import { guardOwnResources } from "./guards/own-resources/own-resources.ts";
import type { Mode } from "./mode.ts";
import { sharedStack } from "./names.ts";
import type { Outputs, OwnProgram, ProgramOptions, SiteOptions } from "./options.ts";
import { readExistingImages } from "./read/existing-images.ts";
import { runSteps } from "./run-steps.ts";
import { withStackFiles } from "./stack-files.ts";
import { withClosingSummary } from "./summary/closing-summary.ts";

const noCluster = { addons: [], allowDataLoss: [] };

/** Registers the resources of a stack, and returns its outputs. */
type StackProgram = (stack: string, files: StackFiles, options: ProgramOptions) => Promise<Outputs>;

/**
 * Prepares a site, and calls `runStack` for the current stack.
 * @throws pulumi.RunError with all problems of all stack files; it is shown without a stack trace
 */
export async function runInSite(
  runStack: StackProgram,
  site: SiteOptions,
  signal?: AbortSignal,
  own?: OwnProgram,
): Promise<Outputs> {
  if (isMocked()) await prepareMocks(site);
  else checkNode();
  const prepared = prepareSite(site, own);
  const checkProviders =
    prepared.mode.kind === "destroy" || engineCommand().verb === "destroy" ? undefined : refuseDefaultKubernetes();
  const options = { ...prepared, own, signal, compose: site.compose, checkProviders };
  checkSdk();
  hideOwnFrames();
  for (const warning of sdkWarnings()) void pulumi.log.warn(warning);
  if (!isMocked()) for (const feature of runSteps()) feature.checkSite?.(options.folder);
  if (!isMocked()) guardOwnResources(options.folder);

  const stack = pulumi.getStack();
  const run = (onRead?: (files: StackFiles) => void): Promise<Outputs> => readAndRun(stack, runStack, options, onRead);
  // `orrery` prints the summary itself.
  const hasSummary = !isMocked() && !commandRun.getStore() && pulumi.runtime.isDryRun();
  const folder = resolve(site.folder ?? ".");
  return aboutStack({ name: stack, hasArguments: own?.cluster !== undefined, site: { folder } }, () => {
    if (isMocked()) return withoutTools(run);
    return hasSummary ? withClosingSummary(stack, run) : run();
  });
}

/**
 * Checks the Node.js version, for programs that don't load `orrery/compile-cache`. Support for TypeScript needs no
 * check, because the program already runs.
 */
function checkNode(): void {
  const problem = nodeProblem({ version: process.version, features: { typescript: true } });
  if (problem) throw new pulumi.RunError(problem);
}

function readAndRun(
  stack: string,
  runStack: StackProgram,
  options: ProgramOptions,
  onRead?: (files: StackFiles) => void,
): Promise<Outputs> {
  // Hooks wait for the cluster's plan, so resolve it with an empty one if the stack has no cluster, or fails early.
  const { plan } = programObjects();
  return withStackFiles(stack, options, (written) =>
    registerAllResources(async () => {
      const files = isMocked() ? written : await readExistingImages(stack, written, options.folder);
      onRead?.(files);
      if (stack === sharedStack) plan.resolve(noCluster);
      const destroying = options.mode.kind === "destroy" || (!isMocked() && (await isWholeDestroy()));
      return runStack(stack, files, destroying ? { ...options, mode: { kind: "destroy" } } : options);
    }),
  ).finally(() => plan.resolve(noCluster));
}

async function isWholeDestroy(): Promise<boolean> {
  return destroysAll(engineCommand(), (await readOwnState()).urns);
}

/** Returns the options of the run. They come from the command `orrery` if that has started the engine. */
function prepareSite({ folder = process.cwd(), transforms = [] }: SiteOptions, own?: OwnProgram): ProgramOptions {
  const run = commandRun.getStore();
  // `exec --lab` sets this working folder, so that the lab's charts, checksums and snapshots stay out of the site.
  const work = process.env.ORRERY_LAB_WORK;
  // A working copy of the site lacks patch files that only the arguments of `Cluster` name, so read the original.
  const source = own?.cluster === undefined ? undefined : (run?.project ?? folder);
  // `orrery recover` sets these two variables when it runs a user's own program.
  const copies = process.env.ORRERY_FILE_COPIES;
  const recovery = JSON.parse(process.env.ORRERY_RECOVERY || "null");
  const mode: Mode = recovery ? { ...recovery, kind: "recover" } : { kind: "up" };
  const options = {
    source,
    ...(run?.options ?? { folder: work ?? folder, mode, caller: {}, env: process.env, copies }),
  };
  if (run) Object.assign(run, { isStarted: true, hasCluster: own !== undefined });
  else useAddonsOf(folder);
  try {
    if (!isMocked()) writeStoredCommands(options.folder);
  } catch (error) {
    throw new pulumi.RunError(messageOf(error));
  }
  for (const transform of transforms) pulumi.runtime.registerStackTransformation(asTransformation(transform));
  return options;
}

/**
 * Prepares a test with Pulumi's mocks. It creates the stack's root resource, which holds the transformations, because
 * `setMocks` doesn't.
 */
async function prepareMocks({ folder = "." }: SiteOptions): Promise<void> {
  setMockedFolder(resolve(folder));
  acceptHooksInMocks();
  if (!pulumi.runtime.getStackResource()) await pulumi.runtime.runInPulumiStack(async () => undefined);
}
