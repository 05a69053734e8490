import * as pulumi from "@pulumi/pulumi";
import { useAddonsOf } from "../catalogue/plan/addon-folder.ts";
import { writeStoredCommands } from "../components/stored-commands.ts";
import { messageOf } from "../facts/message.ts";
import { acceptHooksInMocks, isMocked } from "../operations/sdk-patches/mock-monitor.ts";
import { fleetRun } from "./fleet-run.ts";
import { program as stackProgram } from "./index.ts";
import type { Compose, Outputs, OwnProgram, Transform } from "./options.ts";

export interface SiteOptions {
  /** Folder with `Pulumi.yaml`, the stack files and `addons`. @default the working directory, which Pulumi sets */
  folder?: string;
  /**
   * Functions that change resources before Pulumi registers them, for settings that stack files do not have. Each is
   * called for every resource of every stack. @default none
   */
  transforms?: readonly Transform[];
  /**
   * Creates the four components of a cluster from its checked plan, and your own resources. It is not called for the
   * stack `shared`. @default the four components, and nothing else
   */
  compose?: Compose;
}

/** Prepares a site's folder, add-ons and transforms, and registers the resources of the current stack. */
export async function runInSite(
  { folder = process.cwd(), transforms = [], compose }: SiteOptions,
  signal?: AbortSignal,
  own?: OwnProgram,
): Promise<Outputs> {
  if (isMocked()) await prepareMocks();
  const run = fleetRun.getStore();
  // `exec --lab` sets it. The lab's charts, checksums and snapshots must not get into the site.
  const work = process.env.ORRERY_LAB_WORK;
  // The copy lacks the patches that only the arguments of `Cluster` name.
  const source = own?.cluster === undefined ? undefined : folder;
  // `recover` sets it when it runs a user's own program.
  const recovery = JSON.parse(process.env.ORRERY_RECOVERY || "null") ?? undefined;
  const options = run?.options ?? { folder: work ?? folder, source, env: process.env, recovery };
  if (run) run.isStarted = true;
  else useAddonsOf(folder);
  try {
    if (!isMocked()) writeStoredCommands(options.folder);
  } catch (error) {
    throw new pulumi.RunError(messageOf(error));
  }
  for (const transform of transforms) pulumi.runtime.registerStackTransformation(asTransformation(transform));
  return stackProgram({ ...options, own, signal, compose });
}

/** `setMocks` does not create the stack's root resource, which holds the transformations. */
async function prepareMocks(): Promise<void> {
  acceptHooksInMocks();
  if (!pulumi.runtime.getStackResource()) await pulumi.runtime.runInPulumiStack(async () => undefined);
}

/** Only inputs and `ignoreChanges` can change. The other options contain the hooks and the order that guard a cluster. */
function asTransformation(transform: Transform): pulumi.ResourceTransformation {
  let hasWarned = false;
  return ({ type, name, props, opts }) => {
    const result = transform({ type, name, stack: pulumi.getStack(), props });
    if (!result) return undefined;
    if (!hasWarned && (result instanceof Promise || "opts" in result)) {
      hasWarned = true;
      pulumi.log.warn(
        "a function in `transforms` has returned a promise or `opts`, which Orrery ignores; return `props` or `ignoreChanges`",
      );
    }
    const ignoreChanges = [...(opts.ignoreChanges ?? []), ...(result.ignoreChanges ?? [])];
    return { props: { ...props, ...result.props }, opts: { ...opts, ignoreChanges } };
  };
}
