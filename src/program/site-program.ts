import * as pulumi from "@pulumi/pulumi";
import { engineCommand } from "../operations/hooks/engine-command.ts";
import { reportOnce } from "../operations/sdk-patches/failed-calls.ts";
import { inlineRun } from "../operations/sdk-patches/run-store.ts";
import { runCluster } from "./cluster.ts";
import { commandRun } from "./command-run.ts";
import { withShortFirstPreview } from "./first-preview.ts";
import { sharedStack } from "./names.ts";
import type { Outputs, SiteOptions } from "./options.ts";
import { runShared } from "./shared.ts";
import { runInSite } from "./site-run.ts";
import { claimStack } from "./stack-claim.ts";

/**
 * Runs the program of the current stack, and returns its outputs. The stack `shared` publishes the versions and boot
 * images. Every other stack is one cluster: Orrery reads its stack file and a stack reference to `shared`, checks the
 * resulting plan against what runs, and passes it to `compose`.
 */
export async function program(site: SiteOptions = {}): Promise<Outputs> {
  // The run ends here if `orrery` only wants to know whether the program defines a cluster in code.
  commandRun.getStore()?.stopAt?.({});
  const running =
    pulumi.getStack() === sharedStack
      ? runInSite(runShared, site)
      : runInSite(runCluster, site, claimStack("program()"));
  const outputs = await running.catch((error: unknown) => {
    if (pulumi.RunError.isInstance(error) && inlineRun() && engineCommand().caller === "script") reportOnce();
    throw error;
  });
  return withShortFirstPreview(outputs);
}
