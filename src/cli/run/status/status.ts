import { orrery } from "../../../config/command-name.ts";
import { describeCanaries, nodesToCome } from "../../../model/canaries.ts";
import { storedCheckout } from "../../../model/checkout.ts";
import type { Deployed } from "../../../model/facts.ts";
import { stopsRun } from "../../../model/verdict.ts";
import { LiveCluster, quick } from "../../../operations/clients/live-cluster.ts";
import { SharedAnswers } from "../../../operations/clients/shared-answers.ts";
import type { Condition } from "../../../operations/conditions/conditions.ts";
import { describeCondition } from "../../../operations/conditions/conditions.ts";
import { sharedStack } from "../../../program/names.ts";
import { clusterFiles } from "../../cluster-state/cluster-files.ts";
import { ClusterState } from "../../cluster-state/cluster-state.ts";
import { expiryNotices } from "../../cluster-state/expiry.ts";
import { checkoutVerdicts } from "../../conditions/checkout.ts";
import type { EngineStack } from "../../engine/engine.ts";
import { storedIn } from "../../state/format.ts";
import { healthOf } from "../../summary/health.ts";
import type { ClusterSummary } from "../../summary/stack-summary.ts";
import { summaryOf } from "../../summary/stack-summary.ts";
import { unusedImageNotices } from "../images/unused-images.ts";
import { addOverrides } from "../overrides.ts";
import type { StackRun } from "../stack-run.ts";
import { examineCluster } from "./cluster-status.ts";
import { undeployedWarnings } from "./undeployed.ts";

/** Runs `status` for one stack: compares it with its stack file, without running the Pulumi program. */
export async function status(run: StackRun): Promise<void> {
  const { outcome } = run;
  const { kubeconfig } = clusterFiles(run.context.engine.folders, run.stack);
  const answers = new SharedAnswers(LiveCluster.atFile(kubeconfig, quick).kubectl);
  const clusterState = await readDeployment(run, answers);
  const summary = outcome.summary?.kind === "cluster" ? outcome.summary : undefined;
  if (clusterState && summary) reportUpgrade(run, summary, clusterState.stack.deployed);
  const conditions = await reportConditions(run, clusterState?.stack, summary);
  const isBehind = await reportCheckout(run, clusterState?.stack);
  // These warnings recommend `up`. A condition, such as a shutdown, has its own hint and can forbid an `up`, and from
  // an older checkout, `up` would undo the changes of colleagues.
  if (clusterState && conditions.length === 0 && !isBehind)
    outcome.warnings.push(...(await undeployedWarnings(run, clusterState)));

  if (clusterState && summary) await examineCluster({ run, clusterState, summary, conditions, isBehind, answers });
  if (run.stack === sharedStack)
    outcome.warnings.push(...(await unusedImageNotices(run, clusterState?.outputs ?? {}, orrery("images --prune"))));
  // Imported on demand, because it loads the Pulumi SDK.
  if (run.context.request.json) await (await import("./json-details.ts")).addDetails(run, clusterState);

  if (summary) outcome.health = healthOf(summary, conditions);
  outcome.result = outcome.summary ? "shown" : "absent";
}

/** Reads the state, saves the credentials in it, and sets the summary. Returns undefined if the stack does not exist. */
async function readDeployment(run: StackRun, answers: SharedAnswers): Promise<ClusterState | undefined> {
  const { engine } = run.context;
  run.begin("reading");
  const stack = await engine.open(run.stack);
  if (stack) await run.planWithState(stack);
  addOverrides(run, stack?.opened);
  const clusterState = stack && (await ClusterState.read(stack));
  const outputs = clusterState?.outputs ?? {};
  run.outcome.warnings.push(...expiryNotices(run.stack, outputs));
  await clusterState?.saveCredentials();
  run.outcome.summary = await summaryOf(engine.folders, run.stack, outputs, answers);
  return clusterState;
}

/** Reports an upgrade that has not finished, or that has paused after its canaries. */
function reportUpgrade({ outcome }: StackRun, summary: ClusterSummary, { upgradingTo, canaries }: Deployed): void {
  if (upgradingTo) summary.upgradingTo = upgradingTo;
  if (!canaries || canaries.isUnfinished) return;
  const all = summary.nodes.map(({ name }) => name);
  summary.canaries = { talos: canaries.release.talos, nodes: canaries.nodes, remaining: nodesToCome(canaries, all) };
  outcome.warnings.push(describeCanaries(canaries, all));
}

async function reportConditions(run: StackRun, stack?: EngineStack, summary?: ClusterSummary): Promise<Condition[]> {
  const { warnings } = run.outcome;
  const isReady = summary?.nodes.every(({ state, offline }) => offline || state === "ready") ?? true;
  const conditions = await run.readConditions(stack, (text) => void (isReady || warnings.push(text)));
  warnings.push(...conditions.map(describeCondition));
  const marks = stack && (await run.context.conditions.oldMarksWarning(stack));
  if (marks) warnings.push(marks);
  return conditions;
}

/** Reports the Orrery version and the commit that deployed the stack. Returns whether this checkout is older. */
async function reportCheckout({ outcome }: StackRun, stack?: EngineStack): Promise<boolean> {
  const stored = stack && storedCheckout(storedIn(stack.opened));
  // The hashes of the files stay in the state.
  outcome.deployedFrom = stored && { version: stored.version, ...(stored.commit && { commit: stored.commit }) };
  const behind = stack ? (await checkoutVerdicts(stack)).filter(stopsRun) : [];
  outcome.warnings.push(...behind.map(({ text }) => text));
  return behind.length > 0;
}
