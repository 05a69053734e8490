import { existsSync } from "node:fs";
import { join } from "node:path";
import { ConfigError } from "../../config/problems.ts";
import { leavesVm } from "../../facts/message.ts";
import { isOfFamily, types } from "../../facts/resource-types.ts";
import { fullTypeOf, isPartOf, nameOf } from "../../facts/urn.ts";
import { abandonRestore, restoreRecordIn } from "../../operations/backup/restore-record.ts";
import { waitForNodes } from "../../operations/health/node-states.ts";
import { vmsOf } from "../../stacks/checks/vm-id-conflicts.ts";
import { lostVm, sharedStack } from "../../stacks/names.ts";
import { type ClusterPlan, checkCluster } from "../../stacks/plan/plan.ts";
import { deployedIn } from "../../stacks/read/deployed.ts";
import type { EngineStack, OperationOptions, StackOutputs } from "../engine/engine.ts";
import { clearLastUp, isUpToDate, recordUp } from "../engine/last-up.ts";
import { deployRefreshed, refreshResources } from "../engine/refresh.ts";
import { setLabSecrets } from "../lab/random-secrets.ts";
import { projectSettings } from "../project/project-settings.ts";
import { leftToGit } from "../resume/git-managed.ts";
import { handBack, takeOver } from "../resume/runner-tag.ts";
import { settle, settleFailed } from "../resume/settle.ts";
import { removeTornSidecars } from "../resume/sidecars.ts";
import { resourcesOf } from "../state/format.ts";
import { plainOutputs } from "../state/secrets.ts";
import { clusterFiles, hasClusterFiles, writeClusterFiles } from "../summary/cluster-files.ts";
import { reportDownstreamAddons } from "../summary/downstream-addons.ts";
import { machineWarnings, readFolderWarnings } from "../summary/downstream-warnings.ts";
import { summaryOf } from "../summary/stack-summary.ts";
import { previewStack } from "./preview.ts";
import type { Work } from "./work.ts";

export async function up(work: Work): Promise<void> {
  const { engine, folders, request, selection, stateFolder } = work.context;
  const opening = work.begin("opening");
  if (stateFolder) removeTornSidecars(stateFolder, String(projectSettings(folders.work).name), work.stack);
  const stack = (await engine.open(work.stack)) ?? (await engine.create(work.stack));
  if (request.exclusive) await takeOver(stack);
  work.note(await settle(stack, opening, selection.files.shared.proxmox.endpoint));
  const plan = selection.plans[work.stack];
  if (request.lab && plan) await setLabSecrets(work.stack, folders, plan);
  if (plan) work.outcome.leftToGit = await leftToGit(stack, plan);

  const { replacedNode } = work.context;
  if (replacedNode !== undefined && plan) {
    await emptyNode(work, stack, replacedNode, plan);
    // From now on, `up` continues the replacement.
    delete work.context.command;
  }

  if (!(await skip(work, stack))) {
    const outputs = request.refresh
      ? await deployRefreshed(work, stack, () => deploy(work, stack))
      : await deploy(work, stack);
    const postponed = work.warnings.filter((text) => text.includes(leavesVm));
    writeClusterFiles(folders, work.stack, outputs);
    if (plan && work.touched) await reportUnreadyNodes(work, plan, postponed);
    await (postponed.length > 0 ? clearLastUp : recordUp)(work, stack);
    work.begin("reading the result");
    work.outcome.summary = await summaryOf(folders, work.stack, outputs);
  }
  if (request.exclusive) await handBack(stack);
  const { summary, warnings } = work.outcome;
  warnings.push(...abandonRestore(restoreRecordIn(join(folders.root, work.stack))));
  if (!plan?.downstream || summary?.kind !== "cluster") return;
  // Controllers create downstream clusters after `up`, so their problems are only warnings.
  warnings.push(...machineWarnings(work.stack, summary.downstream, plan.downstream.delivery));
  await reportDownstreamAddons(work);
  const { kubeconfig } = clusterFiles(folders, work.stack);
  warnings.push(...(await readFolderWarnings(work.stack, kubeconfig, Object.keys(plan.downstream.files))));
}

/** Empties a node, so that the next operation creates it again. A VM that no longer exists only has to leave the state. */
async function emptyNode(work: Work, stack: EngineStack, node: string, { facts }: ClusterPlan): Promise<void> {
  if (!stack.deployed.hasSecrets) throw new Error(`cannot replace ${node}: cluster ${facts.name} is not deployed`);
  const machines = facts.nodes.filter(({ vm }) => vm).map(({ name }) => name);
  if (!machines.includes(node)) {
    throw new Error(
      `cannot replace ${node}: it is not a VM of cluster ${facts.name}; available: ${machines.join(", ")}`,
    );
  }
  const machine = machinesIn(stack).find((urn) => fullTypeOf(urn) === types.vm && nameOf(urn) === node);
  if (!machine) return;
  await clearLastUp(work, stack);
  await stack.refresh([machine], work.begin(`searching for the VM of ${node}`));
  if (!resourcesOf(await stack.state.read()).some(({ urn }) => urn === machine)) return;
  work.touched = true;
  await stack.emptyNode(node, machine, work.begin(`removing ${node} and its system disk`));
}

/** Completes the outcome of a stack without changes since its last `up`. Returns false if a node may need a repair. */
async function skip(work: Work, stack: EngineStack): Promise<boolean> {
  if (!(await isUpToDate(work, stack))) return false;
  const { folders } = work.context;
  const outputs = await outputsOf(work, stack);
  writeClusterFiles(folders, work.stack, outputs);
  work.begin("reading the result");
  const summary = await summaryOf(folders, work.stack, outputs);
  if (summary?.kind === "cluster" && summary.nodes.some(({ state }) => !state.startsWith("ready"))) return false;
  Object.assign(work.outcome, { upToDate: true, summary });
  return true;
}

async function deploy(work: Work, stack: EngineStack): Promise<StackOutputs> {
  if (work.context.previewFirst && !(await hasChanges(work, stack))) return outputsOf(work, stack);
  if (work.stack === sharedStack) await checkClusters(work);
  await clearLastUp(work, stack);
  work.touched = true;
  const outputs = await upWithRetry(work, stack, work.begin("deploying", work.tracker.resources));
  work.clearEarlierWarnings();
  report(work);
  return outputs;
}

/**
 * Checks the clusters of a run against their states before the stack `shared` changes.
 * @throws ConfigError with all changes that a deployed cluster does not support
 */
async function checkClusters({ context: { engine, selection } }: Work): Promise<void> {
  const { files, plans } = selection;
  const clusters = await Promise.all(
    Object.keys(files.clusters).map(async (stack) => {
      const deployed = (await engine.open(stack))?.deployed ?? deployedIn({});
      return { stack, deployed };
    }),
  );
  const guests = clusters.flatMap(({ deployed }) => vmsOf(deployed));
  const problems = clusters.flatMap(({ stack, deployed: { release, ...deployed } }) => {
    if (!plans[stack]) return [];
    // A cluster that waits for another one keeps its release.
    const isWaiting = files.clusters[stack]?.after !== undefined;
    return checkCluster(stack, files, { guests, deployed: isWaiting ? deployed : { ...deployed, release } }).problems;
  });
  if (problems.length > 0) throw new ConfigError(problems);
}

async function hasChanges(work: Work, stack: EngineStack): Promise<boolean> {
  await previewStack(work, stack, false, false);
  if (work.tracker.warnings.some(({ text }) => text.includes(lostVm))) {
    await refreshResources(work, stack, machinesIn(stack), "searching for lost VMs");
    await previewStack(work, stack, false, false);
  }
  report(work);
  return !work.tracker.unchanged || work.tracker.hasUncheckedNodes;
}

function report({ outcome, tracker }: Work): void {
  outcome.unchangedResources = tracker.unchangedResources;
  outcome.result = tracker.unchanged && outcome.leftToGit.length === 0 ? "unchanged" : "changed";
}

/** Returns the URNs of the VMs of a cluster's nodes, and of their firewalls. */
function machinesIn({ opened }: EngineStack): string[] {
  const urns = resourcesOf(opened).map(({ urn }) => urn);
  return urns.filter((urn) => isPartOf(urn, types.talosCluster) && isOfFamily(fullTypeOf(urn), "proxmox"));
}

/**
 * Returns the outputs of an unchanged stack. Only requests secrets if the files with them are missing or older than the
 * state, because deriving the key from a passphrase takes longer than all other steps.
 */
async function outputsOf({ context, stack: name, touched }: Work, stack: EngineStack): Promise<StackOutputs> {
  // An earlier operation of this run has changed the state since it was opened.
  if (touched) return stack.outputs();
  const complete = !context.selection.plans[name] || hasClusterFiles(context.folders, name, stack.opened);
  const known = complete ? plainOutputs(stack.opened) : undefined;
  return known ?? stack.outputs();
}

/**
 * Deploys a stack. Retries if the creation of an object failed although the object exists and belongs to the stack: the
 * response was lost, or an earlier run could not record it.
 */
async function upWithRetry(work: Work, stack: EngineStack, options: OperationOptions): Promise<StackOutputs> {
  const { phase, tracker } = work;
  try {
    return await stack.up(options);
  } catch (error) {
    if (work.context.stop.run.aborted) throw error;
    const { adopted } = work.outcome;
    const failed = tracker.failedCreates.filter(({ urn }) => !adopted.includes(urn));
    if (failed.length === 0) throw error;
    // If the search fails, the next run repeats it.
    const settled = await settleFailed(stack, failed, work.begin("checking failed resources")).catch(() => undefined);
    if (settled) work.note({ ...settled, cleared: [] });
    const again = work.returnTo(phase, tracker);
    if (!settled || settled.adopted.length === 0) throw error;
    tracker.clearFailures();
    return upWithRetry(work, stack, again);
  }
}

/**
 * Nodes that do not become ready in time are reported as a warning, because the engine's operation succeeded.
 * @param postponed warnings that name nodes which can be off on purpose
 */
async function reportUnreadyNodes(work: Work, { facts, config }: ClusterPlan, postponed: string[]): Promise<void> {
  const { kubeconfig } = clusterFiles(work.context.folders, work.stack);
  if (!existsSync(kubeconfig)) return;
  work.begin("waiting for nodes");
  const words = postponed.flatMap((text) => text.split(leavesVm)[1]?.split(";")[0]?.split(/,? /) ?? []);
  const names = facts.nodes.map(({ name }) => name).filter((name) => !words.includes(name));
  if (names.length === 0) return;
  const problems = await waitForNodes(kubeconfig, names, config.rollout.healthTimeoutSeconds, work.context.stop.run);
  if (problems.length > 0) {
    work.outcome.warnings.push(`${problems.join(", ")} after ${config.rollout.healthTimeoutSeconds} seconds`);
  }
}
