import * as pulumi from "@pulumi/pulumi";
import { afterUp } from "../operations/hooks/after-up.ts";
import { readOwnState } from "../operations/hooks/read-state.ts";
import { commandRun } from "./command-run.ts";
import type { Outputs } from "./options.ts";
import { isEmpty } from "./read/deployed.ts";

const long = ["nodes", "release", "addons", "routerConfiguration", "downstream", "releases", "images"];

/** Makes the long outputs unknown in a stack's first preview, because the CLI would print them all below the plan. */
export async function withShortFirstPreview(outputs: Outputs): Promise<Outputs> {
  if (commandRun.getStore() || !pulumi.runtime.isDryRun() || !isEmpty(await readOwnState())) return outputs;
  return Object.fromEntries(
    Object.entries(outputs).map(([name, value]) => [name, long.includes(name) ? afterUp(value) : value]),
  );
}
