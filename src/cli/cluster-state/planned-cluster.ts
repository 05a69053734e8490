import { stackFileName } from "../../config/load.ts";
import { ConfigError } from "../../config/problems.ts";
import type { SharedConfig } from "../../config/shared.ts";
import { checkOwnFiles } from "../../program/plan/neighbor-files.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { UsageError } from "../command-line/arguments.ts";
import { foldersOf } from "../project/folders.ts";
import { refuseOtherName } from "../project/other-names.ts";
import { checkForReading, warnOfIgnored } from "../project/own-files.ts";
import { withoutPlan } from "./program-clusters.ts";

/**
 * Plans a cluster from the stack files of a folder, without its state. Warns about mistakes of other clusters.
 * @throws ConfigError if its file or that of `shared` is invalid; UsageError if the stack is not a cluster
 */
export function planFromFiles(folder: string, stack: string, lab = false): { plan: ClusterPlan; shared: SharedConfig } {
  const { shared, clusters, problems, ignored, missingClusters } = checkOwnFiles(
    foldersOf(folder, lab),
    [stack],
    "read",
  );
  if (!shared || problems.length > 0) throw new ConfigError([...problems, ...ignored]);
  const missing = missingClusters.get(stack);
  if (missing) throw new ConfigError([withoutPlan(missing)]);
  if (!(stack in clusters)) {
    refuseOtherName(folder, stack);
    const available = Object.keys(clusters).join(", ");
    const reason = stack === "shared" ? "it has no nodes" : `${stackFileName(stack)} does not exist`;
    throw new UsageError(`unknown cluster "${stack}": ${reason}; available: ${available}`);
  }
  const checked = checkForReading(stack, { shared, clusters });
  if (!checked.plan || checked.problems.length > 0) throw new ConfigError(checked.problems);
  warnOfIgnored([...ignored, ...checked.ignored]);
  return { plan: checked.plan, shared };
}
