import { join } from "node:path";
import { types } from "../../facts/resource-types.ts";
import { fullTypeOf, nameOf } from "../../facts/urn.ts";
import { describeWait } from "../../operations/downstream/control-plane-waits.ts";
import { clusterInState } from "../../operations/picture/deployed-nodes.ts";
import { abandonRestore, restoreRecordIn } from "../../operations/restore/restore-record.ts";
import { CheckMemory } from "../../stacks/charts/check-memory.ts";
import { sharedStack } from "../../stacks/names.ts";
import type { ClusterPlan } from "../../stacks/plan/plan.ts";
import { backendNote } from "../backend/asked-backend.ts";
import { requireAllowed } from "../conditions/condition-reader.ts";
import type { EngineStack, StackOutputs } from "../engine/engine.ts";
import { setLabSecrets } from "../lab/random-secrets.ts";
import { clusterFiles, writeClusterFiles } from "../picture/cluster-files.ts";
import { recordDeployedFile, writeRecord } from "../recovery-file/records.ts";
import { deployedOf } from "../state/deployed.ts";
import { resourcesOf } from "../state/format.ts";
import { requireRightEndpoints, requireSameGroups } from "../state-repair/endpoints.ts";
import { completeFrozenInputs } from "../state-repair/frozen-inputs.ts";
import { leftToGit, managedByGitIn } from "../state-repair/git-managed.ts";
import { handBack, takeOver } from "../state-repair/runner-tag.ts";
import { settle } from "../state-repair/settle.ts";
import { machineWarnings, readFolderWarnings } from "../summary/downstream-warnings.ts";
import { summaryOf } from "../summary/stack-summary.ts";
import { excludedBeforeRestore } from "./before-restore.ts";
import { confirmDeployment } from "./before-up.ts";
import { reportDownstreamAddons } from "./downstream-addons.ts";
import { reportGit } from "./git-status.ts";
import { settleKeptMachines } from "./kept-machines.ts";
import { clearLastUp, recordUp, waitsOf } from "./last-up.ts";
import { reportPausedApplications } from "./paused-applications.ts";
import { addPlatform } from "./platform.ts";
import { requirePushAccess } from "./push-access.ts";
import { deployRefreshed, machinesIn, refreshMachines } from "./refresh.ts";
import { addRemaining } from "./remaining.ts";
import { withRestoredCharts } from "./restore-charts.ts";
import type { StackRun } from "./stack-run.ts";
import { reportTenantIds } from "./tenant-ids.ts";
import { excludeUnreadableImages } from "./unreadable-images.ts";
import { report, reportUnreadyNodes, upWithRetry } from "./up/apply.ts";
import { stopIfBehind } from "./up/prepare.ts";
import { checkClusters, hasChanges, mustStoreCommit, outputsOf, skip } from "./up/preview.ts";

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
