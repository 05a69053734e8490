import * as pulumi from "@pulumi/pulumi";
import { afterUp } from "../operations/hooks/after-up.ts";
import { readOwnState } from "../operations/hooks/read-state.ts";
import { fleetRun } from "./fleet-run.ts";
import { sharedStack } from "./names.ts";
import type { Outputs } from "./options.ts";
import { isEmpty } from "./read/deployed.ts";
import { runInSite, type SiteOptions } from "./site-run.ts";
import { claimStack } from "./stack-claim.ts";

/** Runs the program of the current stack, `shared` or a cluster, and returns the stack's outputs. */
export async function program(options: SiteOptions = {}): Promise<Outputs> {
  const outputs = await runInSite(options, pulumi.getStack() === sharedStack ? undefined : claimStack("program()"));
  return fleetRun.getStore() || !pulumi.runtime.isDryRun() ? outputs : shortened(outputs);
}

/** The CLI prints all outputs of a new stack below the plan. The long ones are therefore unknown in its first preview. */
async function shortened(outputs: Outputs): Promise<Outputs> {
  if (!isEmpty(await readOwnState())) return outputs;
  const long = ["nodes", "release", "addons", "routerConfiguration", "downstream", "releases", "images"];
  return Object.fromEntries(
    Object.entries(outputs).map(([name, value]) => [name, long.includes(name) ? afterUp(value) : value]),
  );
}
