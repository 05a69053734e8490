import * as pulumi from "@pulumi/pulumi";
import { useAddonsOf } from "../catalogue/addon-folder.ts";
import { writeStoredCommands } from "../components/stored-commands.ts";
import { messageOf } from "../facts/message.ts";
import { readOwnState } from "../operations/hooks/read-state.ts";
import { fleetRun } from "./fleet-run.ts";
import { program as stackProgram } from "./index.ts";
import type { Outputs, Transform } from "./options.ts";
import { isEmpty } from "./read/deployed.ts";

export interface SiteOptions {
  /** Folder with `Pulumi.yaml`, the stack files and `addons`. @default the working directory, which Pulumi sets */
  folder?: string;
  /**
   * Functions that change resources before Pulumi registers them, for settings that stack files do not have. Each is
   * called for every resource of every stack. @default none
   */
  transforms?: readonly Transform[];
}

/** Runs the program of the current stack, `shared` or a cluster, and returns the stack's outputs. */
export async function program({ folder = process.cwd(), transforms = [] }: SiteOptions = {}): Promise<Outputs> {
  const run = fleetRun.getStore();
  const options = run?.options ?? { folder, env: process.env };
  if (run) run.isStarted = true;
  else useAddonsOf(folder);
  try {
    writeStoredCommands(options.folder);
  } catch (error) {
    throw new pulumi.RunError(messageOf(error));
  }
  for (const transform of transforms) pulumi.runtime.registerStackTransformation(asTransformation(transform));
  const outputs = await stackProgram(options);
  return run || !pulumi.runtime.isDryRun() ? outputs : shortened(outputs);
}

/** The CLI prints all outputs of a new stack below the plan. The long ones are therefore left out of its first preview. */
async function shortened(outputs: Outputs): Promise<Outputs> {
  if (!isEmpty(await readOwnState())) return outputs;
  const long = ["nodes", "release", "addons", "routerConfiguration", "downstream", "releases", "images"];
  return Object.fromEntries(Object.entries(outputs).filter(([name]) => !long.includes(name)));
}

/** Only inputs and `ignoreChanges` can change. The other options contain the hooks and the order that guard a cluster. */
function asTransformation(transform: Transform): pulumi.ResourceTransformation {
  return ({ type, name, props, opts }) => {
    const result = transform({ type, name, stack: pulumi.getStack(), props });
    if (!result) return undefined;
    const ignoreChanges = [...(opts.ignoreChanges ?? []), ...(result.ignoreChanges ?? [])];
    return { props: { ...props, ...result.props }, opts: { ...opts, ignoreChanges } };
  };
}
