import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { ConfigError } from "../../config/problems.ts";
import type { Warning } from "../../facts/effects.ts";
import { reasonsIn } from "../../facts/guards.ts";
import { offlineHint, onlineNodes } from "../../facts/offline.ts";
import { isOfFamily, types } from "../../facts/resource-types.ts";
import { fullTypeOf, isPartOf, nameOf } from "../../facts/urn.ts";
import { stopsRun } from "../../facts/verdict.ts";
import { describeWait } from "../../operations/downstream/control-plane-waits.ts";
import { factsOfState, waitForNodes } from "../../operations/health/node-states.ts";
import { hasVolumeCordon } from "../../operations/nodes/volume-cordon.ts";
import { clusterInState } from "../../operations/picture/deployed-nodes.ts";
import { dependsOnNodes } from "../../operations/picture/running-release.ts";
import { abandonRestore, restoreRecordIn } from "../../operations/restore/restore-record.ts";
import { CheckMemory } from "../../stacks/charts/check-memory.ts";
import { vmsOf } from "../../stacks/checks/vm-id-conflicts.ts";
import { sharedStack } from "../../stacks/names.ts";
import { type ClusterPlan, checkCluster } from "../../stacks/plan/plan.ts";
import { backendNote } from "../backend/asked-backend.ts";
import { compareWithState, requireCurrent } from "../conditions/checkout.ts";
import { requireAllowed } from "../conditions/condition-reader.ts";
import type { EngineStack, OperationOptions, StackOutputs } from "../engine/engine.ts";
import { setLabSecrets } from "../lab/random-secrets.ts";
import { clusterFiles, hasClusterFiles, writeClusterFiles } from "../picture/cluster-files.ts";
import { recordDeployedFile, writeRecord } from "../recovery-file/records.ts";
import { deployedOf } from "../state/deployed.ts";
import { resourcesOf } from "../state/format.ts";
import { plainOutputs } from "../state/secrets.ts";
import { requireRightEndpoints, requireSameGroups, withoutMisreadVms } from "../state-repair/endpoints.ts";
import { completeFrozenInputs, lacksWriteOnlyInputs } from "../state-repair/frozen-inputs.ts";
import { leftToGit, managedByGitIn } from "../state-repair/git-managed.ts";
import { handBack, takeOver } from "../state-repair/runner-tag.ts";
import { settle, settleFailed } from "../state-repair/settle.ts";
import { machineWarnings, readFolderWarnings } from "../summary/downstream-warnings.ts";
import { summaryOf } from "../summary/stack-summary.ts";
import { excludedBeforeRestore } from "./before-restore.ts";
import { confirmDeployment } from "./before-up.ts";
import { reportDownstreamAddons } from "./downstream-addons.ts";
import { reportGit } from "./git-status.ts";
import { settleKeptMachines } from "./kept-machines.ts";
import { clearLastUp, isUpToDate, recordUp, waitsOf } from "./last-up.ts";
import { reportPausedApplications } from "./paused-applications.ts";
import { addPlatform } from "./platform.ts";
import { previewStack } from "./preview.ts";
import { requirePushAccess } from "./push-access.ts";
import { deployRefreshed, refreshMachines, refreshResources } from "./refresh.ts";
import { addRemaining } from "./remaining.ts";
import { withRestoredCharts } from "./restore-charts.ts";
import { runningRelease } from "./running-versions.ts";
import type { StackRun } from "./stack-run.ts";
import { reportTenantIds } from "./tenant-ids.ts";
import { excludeUnreadableImages } from "./unreadable-images.ts";
import { stopIfRefused } from "./verdicts.ts";

export async function up(run: StackRun): Promise<void> {
  const { engine, request, options, selection } = run.fleet;
  const { folders } = engine;
  const opening = run.begin("opening");
  await engine.removeTornSidecars(run.stack);
  const stack = await engine.openOrCreate(run.stack);
  await run.planWithState(stack);
  const { plan } = run;
  await stopIfBehind(run, stack);
  // A killed run, or plain Pulumi, can have left the recovery file outdated.
  stack.noteChange();
  const { replacedNode } = options;
  // The program checks all other rows, but these begin with a refresh.
  if (replacedNode !== undefined) requireAllowed("replace", await run.readConditions(stack), [replacedNode]);
  if (request.refresh) requireAllowed("up --refresh", await run.readConditions(stack));
  if (request.refresh) await requireRightEndpoints(stack, selection.files.shared.proxmox, true);
  if (request.exclusive) await takeOver(stack);
  run.note(await settle(stack, opening, selection.files.shared.proxmox, plan?.facts.nodes));
  if (request.refresh || replacedNode !== undefined) requireSameGroups(stack, selection.files.shared.proxmox);
  if (request.refresh) await excludeUnreadableImages(run, stack);
  if (request.lab && plan) await setLabSecrets(run.stack, folders, plan);
  stack.purpose.recovery = options.recovery;
  stack.purpose.reportsRemaining = !options.recovery;
  stack.purpose.chartChecks = new CheckMemory();
  if (options.recovery?.awaitsEtcd) return installLostNodes(run, stack);
  if (request.push && plan && managedByGitIn(stack.opened, plan).length > 0)
    await requirePushAccess(run.fleet, [run.stack]);
  if (plan) run.outcome.leftToGit = await leftToGit(stack, plan);

  if (replacedNode !== undefined && plan) {
    await emptyNode(run, stack, replacedNode, plan);
    // From now on, `up` continues the replacement.
    delete run.command;
  }

  if (request.push && plan) {
    await (await import("./push.ts")).deployWithGit(run, stack, (current) => deployChanges(run, current));
    if (run.outcome.git) run.outcome.summary = await summaryOf(folders, run.stack, await outputsOf(run, stack));
  } else await deployChanges(run, stack);
  if (plan && options.recovery && !options.recovery.continues) {
    const { finishFromGit } = await import("./recovered-git.ts");
    await finishFromGit(run, stack, plan, (current) => deployChanges(run, current, false));
  }
  recordDeployedFile(folders, run.stack);
  if ((request.refresh || run.touched) && !options.recovery?.continues) writeRecord(folders, run.stack, "recovering");
  if (request.exclusive) await handBack(stack);
  const { summary, warnings, conditions = [] } = run.outcome;
  if (conditions.some(({ kind }) => kind === "shutdown")) return;
  warnings.push(...abandonRestore(restoreRecordIn(join(folders.root, run.stack))));
  // A recovery reads the add-ons at its own end.
  if (plan && !options.recovery) {
    const state = run.touched ? await engine.readState(run.stack) : undefined;
    const deployed = state ? deployedOf(state) : stack.deployed;
    await Promise.all([addPlatform(run, stack, deployed), addRemaining(run, clusterInState(deployed))]);
    if (!request.push) await reportGit(run);
  }
  await reportPausedApplications(run);
  if (!plan?.downstream || summary?.kind !== "cluster") return;
  // Controllers create downstream clusters after `up`, so their problems are only warnings.
  warnings.push(...machineWarnings(run.stack, summary.downstream, plan.downstream.delivery));
  warnings.push(...(await settleKeptMachines(run.stack, summary, plan.config)));
  if (run.touched) for (const wait of (await waitsOf(run, stack)) ?? []) warnings.push(describeWait(run.stack, wait));
  await reportDownstreamAddons(run, stack);
  await reportTenantIds(run);
  const { kubeconfig } = clusterFiles(folders, run.stack);
  warnings.push(...(await readFolderWarnings(run.stack, kubeconfig, Object.keys(plan.downstream.files))));
}

async function deployChanges(run: StackRun, stack: EngineStack, refresh = run.fleet.request.refresh): Promise<void> {
  const { plan } = run;
  const { folders } = run.fleet.engine;
  if (!mustStoreCommit(run) && (await skip(run, stack))) return;
  const outputs = refresh ? await deployRefreshed(run, stack, () => deploy(run, stack)) : await deploy(run, stack);
  const { postponed } = run;
  writeClusterFiles(folders, run.stack, outputs);
  if (plan && run.touched) await reportUnreadyNodes(run, plan, postponed);
  await (postponed.length > 0 ? clearLastUp : recordUp)(run, stack);
  run.begin("reading the result");
  // A successful `up` has ended all conditions, except those that keep VMs as they are.
  const held = postponed.length > 0 ? (await run.readConditions(stack)).filter(({ stopped }) => stopped) : [];
  run.outcome.conditions = held.length > 0 ? held : undefined;
  run.outcome.summary = await summaryOf(folders, run.stack, outputs);
}

/**
 * Refuses an older checkout before the state is repaired or refreshed. The program's own check only runs after that.
 */
async function stopIfBehind(run: StackRun, stack: EngineStack): Promise<void> {
  const comparison = await compareWithState(stack, run.fleet.options.recovery !== undefined);
  run.hasUnrecordedFiles = comparison?.needsRecord ?? false;
  const verdicts = comparison?.verdicts.filter(stopsRun) ?? [];
  if (verdicts.length === 0 || (!run.fleet.request.push && (await isUpToDate(run, stack)))) return;
  Object.assign(run.outcome, { verdicts, refusals: verdicts.map(({ text }) => text) });
  throw new Error(reasonsIn(verdicts));
}

/** Deploys only what needs no etcd. */
async function installLostNodes(run: StackRun, stack: EngineStack): Promise<void> {
  const planned = run.plan?.facts.nodes;
  await refreshMachines(run, stack);
  await completeFrozenInputs(stack, planned);
  await clearLastUp(run, stack);
  const exclude = excludedBeforeRestore(await stack.state.read(), planned);
  run.touched = true;
  await upWithRetry(run, stack, { ...run.begin("installing the lost nodes"), exclude });
  report(run);
}

/** Empties a node, so that the next operation creates it again. A VM that no longer exists only has to leave the state. */
async function emptyNode(run: StackRun, stack: EngineStack, node: string, plan: ClusterPlan): Promise<void> {
  const { facts } = plan;
  if (!stack.deployed.hasSecrets) {
    const note = await backendNote(stack.engine.folders.project, run.fleet.request.lab);
    throw new Error(`cannot replace ${node}: cluster ${facts.name} is not deployed${note}`);
  }
  const planned = facts.nodes.find(({ name }) => name === node);
  if (!planned) {
    const names = facts.nodes.map(({ name }) => name);
    throw new Error(
      `cannot replace ${node}: it is not a node of cluster ${facts.name}; available: ${names.join(", ")}`,
    );
  }
  if (planned.isOffline) throw new Error(`cannot replace ${node}: it is offline; remove its \`offline\` first`);
  if (planned.metal) return (await import("./empty-metal.ts")).emptyMetal(run, stack, planned, plan);
  const machine = machinesIn(stack).find((urn) => fullTypeOf(urn) === types.vm && nameOf(urn) === node);
  if (!machine) return;
  await clearLastUp(run, stack);
  await stack.refresh([machine], run.begin(`searching for the VM of ${node}`));
  if (!resourcesOf(await stack.state.read()).some(({ urn }) => urn === machine)) return;
  run.touched = true;
  await stack.emptyNode(node, machine, run.begin(`removing ${node} and its system disk`));
}

/** Completes the outcome of a stack without changes since its last `up`. Returns false if a node may need a repair. */
async function skip(run: StackRun, stack: EngineStack): Promise<boolean> {
  if (run.hasUnrecordedFiles || !(await isUpToDate(run, stack))) return false;
  const { folders } = run.fleet.engine;
  const outputs = await outputsOf(run, stack);
  writeClusterFiles(folders, run.stack, outputs);
  run.begin("reading the result");
  const summary = await summaryOf(folders, run.stack, outputs);
  if (
    summary?.kind === "cluster" &&
    summary.nodes.some(({ state, offline }) => !offline && !factsOfState(state).isReady)
  )
    return false;
  const isCordoned = summary?.kind === "cluster" && summary.nodes.some(({ state }) => factsOfState(state).isCordoned);
  if (isCordoned && (await hasVolumeCordon(summary.kubeconfig))) return false;
  if (await run.fleet.conditions.oldMarksWarning(stack)) return false;
  Object.assign(run.outcome, { upToDate: true, summary });
  return true;
}

async function deploy(run: StackRun, stack: EngineStack): Promise<StackOutputs> {
  await completeFrozenInputs(stack, run.plan?.facts.nodes);
  if (run.fleet.options.previewFirst && !(await hasChanges(run, stack))) return outputsOf(run, stack);
  if (run.stack === sharedStack) await checkClusters(run);
  await confirmDeployment(run, stack);
  await clearLastUp(run, stack);
  run.touched = true;
  const outputs = await withRestoredCharts(run, stack, () =>
    upWithRetry(run, stack, run.begin("deploying", run.tracker.resources)),
  );
  run.clearEarlierWarnings();
  report(run);
  return outputs;
}

/**
 * Checks the clusters of a run against their states and repositories before the stack `shared` changes.
 * @throws ConfigError with all changes that a deployed cluster does not support
 */
async function checkClusters({ fleet }: StackRun): Promise<void> {
  const { engine, selection } = fleet;
  const { files, plans } = selection;
  const clusters = await Promise.all(
    Object.keys(files.clusters).map(async (stack) => {
      const state = (await engine.readState(stack)) ?? {};
      if (plans[stack]) await requireCurrent({ name: stack, engine, opened: state });
      const deployed = deployedOf(withoutMisreadVms(state, files.shared.proxmox) ?? state);
      const next = plans[stack]?.facts.release;
      if (!next || !dependsOnNodes(deployed, next)) return { stack, deployed };
      return { stack, deployed: { ...deployed, release: await runningRelease(engine, stack, next) } };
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
  if (fleet.request.push) await requirePushAccess(fleet, Object.keys(plans));
}

async function hasChanges(run: StackRun, stack: EngineStack): Promise<boolean> {
  await previewStack(run, stack, false, false);
  if (run.tracker.warningsWith("lost-vm").length > 0) {
    await refreshResources(run, stack, machinesIn(stack), "searching for lost VMs");
    await previewStack(run, stack, false, false);
  }
  stopIfRefused(run);
  report(run);
  const { unchanged, hasOutdatedRecords } = run.tracker;
  const hasUncheckedNodes = run.tracker.warningsWith("unchecked-nodes").length > 0;
  // A refresh drops the machine configurations, which `drift` and `rotate` read. An update stores them again.
  const isRefreshed = run.plan !== undefined && run.fleet.request.refresh;
  if (isRefreshed || resourcesOf(stack.opened).some(lacksWriteOnlyInputs)) return true;
  // `status` reports a failed `up` until another one succeeds, even if its change was reverted.
  return !unchanged || mustStoreCommit(run) || hasUncheckedNodes || hasOutdatedRecords || stack.hasFailedUp();
}

/**
 * Returns whether `up` must run only to record the site's commit, because a push changes no resource. Without that
 * record, an older checkout could push the old files again.
 */
function mustStoreCommit({ outcome: { git }, touched }: StackRun): boolean {
  return !touched && git !== undefined && git.pushed.length + git.outdated.length > 0;
}

function report({ outcome, tracker, earlierChanges }: StackRun): void {
  outcome.unchangedResources = tracker.unchangedWithout(earlierChanges);
  outcome.result = tracker.unchanged && outcome.leftToGit.length === 0 && !outcome.restores ? "unchanged" : "changed";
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
async function outputsOf({ fleet, plan, stack: name, touched }: StackRun, stack: EngineStack): Promise<StackOutputs> {
  // An earlier operation of this run has changed the state since it was opened.
  if (touched) return stack.outputs();
  const complete = !plan || hasClusterFiles(fleet.engine.folders, name, stack.opened);
  const known = complete ? plainOutputs(stack.opened) : undefined;
  return known ?? stack.outputs();
}

/**
 * Deploys a stack. Retries if the creation of an object failed although the object exists and belongs to the stack: the
 * response was lost, or an earlier run could not record it.
 */
async function upWithRetry(run: StackRun, stack: EngineStack, options: OperationOptions): Promise<StackOutputs> {
  const { phase, tracker } = run;
  try {
    return await stack.up(options);
  } catch (error) {
    if (run.stopped.aborted) throw error;
    const { adopted } = run.outcome;
    const failed = tracker.failedCreates.filter(({ urn }) => !adopted.includes(urn));
    if (failed.length === 0) throw error;
    // If the search fails, the next run repeats it.
    const settled = await settleFailed(stack, failed, run.begin("checking failed resources")).catch(() => undefined);
    if (settled) run.note({ ...settled, cleared: [] });
    const again = run.returnTo(phase, tracker);
    if (!settled || settled.adopted.length === 0) throw error;
    tracker.clearFailures();
    return upWithRetry(run, stack, { ...options, ...again });
  }
}

/**
 * Nodes that do not become ready in time are reported as a warning, because the engine's operation succeeded.
 * @param postponed warnings that name nodes which can be off on purpose
 */
async function reportUnreadyNodes(run: StackRun, { facts, config }: ClusterPlan, postponed: Warning[]): Promise<void> {
  const { kubeconfig, talosconfig } = clusterFiles(run.fleet.engine.folders, run.stack);
  if (!existsSync(kubeconfig)) return;
  const held = [...postponed, ...run.tracker.warningsWith("broken-node")].flatMap(({ nodes = [] }) => nodes);
  run.begin("waiting for nodes");
  const nodes = onlineNodes(facts.nodes).map(({ name, role, addresses: [address = ""] }) => ({ name, role, address }));
  const names = nodes.map(({ name }) => name).filter((name) => !held.includes(name));
  if (names.length === 0) return;
  const show = (message: string): void => run.tracker.show(message);
  const cluster = {
    name: facts.name,
    talos: facts.release.talos,
    nodes,
    talosconfig: () => readFile(talosconfig, "utf8"),
  };
  const seconds = config.rollout.healthTimeoutSeconds;
  const problems = await waitForNodes(kubeconfig, names, seconds, run.stopped, show, cluster);
  if (problems.length > 0)
    run.outcome.warnings.push(`after ${seconds} seconds, ${problems.join("; ")}; ${offlineHint}`);
}
