import { isOfFamily } from "../../facts/resource-types.ts";
import { unfinishedRotation } from "../../operations/rotation/record.ts";
import { sharedStack } from "../../stacks/names.ts";
import { backupStatus, storeOf } from "../backup/backup-status.ts";
import { fleetCommand } from "../command-line/arguments.ts";
import { expiryProblem, withValidCredentials } from "../rotation/expired.ts";
import { clusterFiles, writeClusterFiles } from "../summary/cluster-files.ts";
import { readDifferences } from "../summary/differences.ts";
import { reportDownstreamAddons } from "../summary/downstream-addons.ts";
import { summaryOf } from "../summary/stack-summary.ts";
import { unusedImageNotices } from "../summary/unused-images.ts";
import type { Work } from "./work.ts";

/** Shows the deployed stack and its differences from the stack file, without running the program. */
export async function status(work: Work): Promise<void> {
  const { engine, folders } = work.context;
  work.begin("reading");
  const stack = await engine.open(work.stack);
  const outputs = stack ? await stack.outputs() : {};
  const expired = expiryProblem(work, outputs);
  if (expired) work.outcome.warnings.push(expired);
  // Another machine can have deployed the cluster.
  writeClusterFiles(folders, work.stack, stack && expired ? await withValidCredentials(stack, outputs) : outputs);
  work.outcome.summary = await summaryOf(folders, work.stack, outputs);
  const { upgradingTo } = stack?.deployed ?? {};
  if (work.outcome.summary?.kind === "cluster" && upgradingTo) work.outcome.summary.upgradingTo = upgradingTo;
  const rotate = (words: string[]) => fleetCommand("rotate", words, work.context.request);
  const rotation = unfinishedRotation(work.stack, stack?.opened.deployment?.resources ?? [], rotate);
  if (rotation) work.outcome.warnings.push(rotation);
  const store = storeOf(folders, work.stack);
  if (store && work.outcome.summary?.kind === "cluster") {
    work.outcome.summary.backup = await backupStatus(store);
    if (work.outcome.summary.backup.problem) work.outcome.warnings.push(work.outcome.summary.backup.problem);
  }
  const plan = work.context.selection.plans[work.stack];
  if (plan && work.outcome.summary) {
    work.outcome.warnings.push(...(await readDifferences(plan.facts, clusterFiles(folders, work.stack))));
  }
  await reportDownstreamAddons(work);
  if (work.stack === sharedStack) {
    const clusters = Object.keys(work.context.selection.files.clusters);
    const prune = fleetCommand("images", ["--prune"], work.context.request);
    work.outcome.warnings.push(...(await unusedImageNotices(engine, clusters, outputs, prune)));
  }
  // Imported on demand, because it loads the Pulumi SDK.
  if (work.context.request.json) await (await import("../summary/read-details.ts")).addDetails(work, stack, outputs);
  work.outcome.result = work.outcome.summary ? "shown" : "absent";
  const resources =
    stack?.opened.deployment?.resources?.filter(({ type }) => !isOfFamily(type, "pulumi", "orrery")) ?? [];
  if (work.outcome.summary || resources.length === 0) return;
  const retry = fleetCommand("up", [work.stack], work.context.request);
  work.outcome.warnings.push(
    `the first \`up\` has not finished (resources so far: ${resources.length}); to continue, run ${retry}`,
  );
}
