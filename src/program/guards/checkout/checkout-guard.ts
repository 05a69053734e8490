import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import { type Checkout, describeCheckout, rollBackVariable, storedCheckout } from "../../../model/checkout.ts";
import { reasonsIn } from "../../../model/guards.ts";
import type { StoredResources } from "../../../model/stored-resources.ts";
import { afterUp } from "../../../operations/hooks/after-up.ts";
import { verdictLog } from "../../../operations/hooks/guard-hooks.ts";
import { hookLog, sendReport } from "../../../operations/hooks/hooks.ts";
import { watchRefusals } from "../../../operations/hooks/strict-preview.ts";
import type { ProgramOptions } from "../../options.ts";
import { compareCheckout } from "./older-checkout.ts";

/** End of the path of the folder in which the Orrery CLI and the lab keep their copies of the stack files. */
const workCopy = /\/\.orrery(\/lab)?\/work$/;

/**
 * Compares this Git checkout with the one that was last deployed, and returns the description of it that `up` must
 * store in the state. That value is unknown in a preview, so that a plan which was saved for a pull request also fits
 * its merge commit.
 * @throws pulumi.RunError if the checkout is older, unless this is a preview
 */
export async function guardCheckout(
  stack: string,
  state: StoredResources,
  { folder, git, mode, caller }: ProgramOptions,
): Promise<Checkout | string> {
  const stored = storedCheckout(state);
  const site = git?.folder ?? folder.replace(workCopy, "");
  const { own, verdicts, warnings } = await compareCheckout(stack, site, stored, {
    isRecovery: mode.kind === "recover",
    git,
  });
  const problems = reasonsIn(verdicts);
  if (problems && !pulumi.runtime.isDryRun()) throw new pulumi.RunError(problems);
  if (problems && !caller.correctsState) watchRefusals();
  for (const verdict of verdicts) verdictLog()(verdict);
  for (const warning of warnings) hookLog("warn")(warning);
  // Record new content even if no resource changes, because it can change the files that Argo CD or Flux reads.
  const isSame =
    stored !== undefined &&
    describeCheckout(own) === describeCheckout(stored) &&
    isDeepStrictEqual(own.content?.files, stored.content?.files);
  if (!isSame || process.env[rollBackVariable]) sendReport({ kind: "outdated-records" });
  return afterUp(own);
}
