/** The command `recover`: opens the recovery file, plans, brings back the states, and then each cluster. */

import { join, resolve } from "node:path";
import { markRehearsal } from "../../../../cli/backend/rehearsal-backend.ts";
import { ClusterState } from "../../../../cli/cluster-state/cluster-state.ts";
import { runSteps } from "../../../../cli/cluster-state/schedule.ts";
import { UsageError } from "../../../../cli/command-line/arguments.ts";
import { requireCurrent } from "../../../../cli/conditions/checkout.ts";
import { requireCluster } from "../../../../cli/context/with-cluster.ts";
import { withEngine } from "../../../../cli/context/with-engine.ts";
import { type Engine, EngineStack } from "../../../../cli/engine/engine.ts";
import type { Terminal } from "../../../../cli/progress/terminal.ts";
import { type Folders, foldersOf, projectFolder } from "../../../../cli/project/folders.ts";
import { ignoredWarnings, invalidFiles, readOwnFiles } from "../../../../cli/project/own-files.ts";
import { deployedOf } from "../../../../cli/state/deployed.ts";
import { orrery } from "../../../../config/command-name.ts";
import { aboutStack } from "../../../../config/hint-context.ts";
import { clusterStacksIn, type StackFiles } from "../../../../config/load.ts";
import { netbootServers } from "../../../../config/netboot.ts";
import { clusterTimeMs } from "../../../../model/cluster-time.ts";
import { messageOf } from "../../../../model/message.ts";
import { once } from "../../../../model/once.ts";
import { enforce } from "../../../../model/verdict.ts";
import { isRehearsal } from "../../../../operations/snapshots/rehearsal.ts";
import { sharedStack } from "../../../../program/names.ts";
import { backendName, versionsOf } from "../recovery-file/backend-states.ts";
import { type OpenedFile, openRecoveryFile } from "../recovery-file/open.ts";
import { deleteRecord, readRecord, recordFile } from "../recovery-file/records.ts";
import { revealedState } from "../recovery-file/saved-secrets.ts";
import { removalHint } from "../recovery-file/stale-state.ts";
import { timeOf } from "../restore-point.ts";
import { readIdentities } from "../snapshot-source.ts";
import { assess, type RecoveryTarget } from "./assess.ts";
import { confirmRestored } from "./confirm-restored.ts";
import { damageWarning, newerCopies } from "./damaged-state.ts";
import { backendVerdict, stateStep } from "./decide.ts";
import { deployStack } from "./deploy.ts";
import { fileWarning, secretsWarning } from "./file-warnings.ts";
import { dataReportOf, itemsIn } from "./losses.ts";
import { lostVolumeWarnings } from "./lost-data.ts";
import { type KeysAssessment, withNewKeys } from "./new-keys/assess.ts";
import { finishRenewal, takeDown } from "./new-keys/steps.ts";
import {
  type ClusterRecovery,
  clusterLines,
  hasChanges,
  hasSameSteps,
  planLines,
  type Recovery,
  writtenStates,
} from "./outcome.ts";
import { seenPlatform } from "./platform-status.ts";
import { rebuild } from "./rebuild.ts";
import { beginRehearsal, checkRehearsal, forRehearsal, keptKeysWarnings } from "./rehearsal.ts";
import type { RecoverRequest, Session } from "./session.ts";
import { damagesIn, existingStates, restoreStack, saveDeployedFiles, useCredentials } from "./states.ts";

/** Asks the user to accept the plan that was just printed. */
type Confirm = () => Promise<boolean>;

/** @throws Error before any change if the file cannot be used, or the user declines */
export async function recover(request: RecoverRequest, terminal: Terminal, confirm: Confirm): Promise<Recovery> {
  const project = projectFolder(request);
  for (const name of request.clusters) requireCluster(project, name);
  const target = targetIn(request);
  const folders = foldersOf(project, request.lab);
  const deployed = request.clusters.length > 0 || request.stateOnly ? request.clusters : clusterStacksIn(project);
  const { files, ignored } = readOwnFiles(folders, deployed, "rescue");
  for (const warning of ignoredWarnings(ignored)) terminal.log(`warning: ${warning}`);
  const skipped = invalidFiles(folders, ignored);
  if (request.rehearsal || isRehearsal()) beginRehearsal(request);
  const identities = readIdentities(request.key && resolve(request.key));
  const source = { from: request.from ?? "latest", cwd: process.cwd(), identities };
  const session: Session = {
    request,
    terminal,
    files,
    withEngine: (work) => withEngine(request, { ...terminal.options, files, skipped }, work),
  };

  const { file, saveCredentials, recovery } = await session.withEngine(async (engine) => {
    const opened = await openRecoveryFile(engine, source);
    const file = isRehearsal() ? forRehearsal(opened, request.clusters) : opened;
    const saveCredentials = useCredentials(engine, file);
    return { file, saveCredentials, recovery: await plan(session, engine, file, target) };
  });
  for (const line of planLines(recovery, !request.dryRun)) terminal.log(line);
  if (request.dryRun) return recovery;
  if (hasChanges(recovery) && !(await confirm())) throw new Error("nothing was changed");

  if (isRehearsal()) markRehearsal(request);
  saveCredentials();
  await session.withEngine(async (engine) => {
    saveDeployedFiles(engine, file);
    for (const [name, saved] of Object.entries(file.stacks)) await restoreStack(engine, name, saved);
  });
  const deployShared = once(() => deployStack(session, sharedStack));
  const clusters: ClusterRecovery[] = [];
  for (const planned of recovery.clusters) {
    clusters.push(
      await aboutStack({ name: planned.cluster }, () => recoverCluster(session, planned, confirm, deployShared)),
    );
  }
  for (const each of clusters.filter(isFine)) await checkRestoredData(session, folders, each);
  const ok = clusters.every(isFine);
  for (const each of ok ? clusters : []) await closeRecovery(session, folders, each);
  for (const each of clusters) await aboutStack({ name: each.cluster }, () => addHealth(session, each, ok));
  return { ...recovery, ok, clusters };
}

/** Compares the data of a cluster with the plan in its record, because an interrupted run can have finished the cluster. */
async function checkRestoredData(session: Session, folders: Folders, result: ClusterRecovery): Promise<void> {
  const planned = readRecord(folders, result.cluster, "recovered");
  if (planned) Object.assign(result, await confirmRestored(session, result.cluster, planned));
  if (result.isComplete === false) result.record = recordFile(folders, result.cluster, "recovered");
}

/** Deletes the record that keeps the recovery of a cluster open, and finishes the renewal of its keys. */
async function closeRecovery(
  session: Session,
  folders: Folders,
  { cluster, newKeys, warnings }: ClusterRecovery,
): Promise<void> {
  deleteRecord(folders, cluster, "recovered");
  if (newKeys) warnings.push(...(await finishRenewal(session, cluster)));
}

/**
 * Adds the health of a cluster that was deployed, or the lost volumes of one that was not changed.
 * @param ok whether all clusters are recovered
 */
async function addHealth(session: Session, result: ClusterRecovery, ok: boolean): Promise<void> {
  if (result.error !== undefined) return;
  if ("lostNodes" in result || (ok && result.newKeys)) result.platform = await seenPlatform(session, result.cluster);
  else if (result.action === "none") result.warnings.push(...(await lostVolumeWarnings(session, result.cluster)));
}

function isFine({ action, error, isComplete }: ClusterRecovery): boolean {
  return action !== "blocked" && error === undefined && isComplete !== false;
}

function targetIn({ etcd, line, newKeys, at = "latest" }: RecoverRequest): RecoveryTarget {
  const until = at === "latest" ? undefined : new Date(timeOf(at, "latest, or ")).toISOString();
  return { etcd, line, until, startsEmpty: newKeys };
}

function recoveryOf(cluster: string, { step, warnings, findings, newKeys }: KeysAssessment): ClusterRecovery {
  if (!findings) return { cluster, ...step, warnings, newKeys };
  const { journal, data, plan, snapshot } = findings;
  const { restored, kept = [], missing } = dataReportOf({ cluster, journal, data, ...itemsIn(plan) });
  const aged = <T extends { time: string }>(each: T, nowMs: number) => ({
    ...each,
    ageSeconds: Math.max(0, Math.round((nowMs - Date.parse(each.time)) / 1000)),
  });
  const planned = {
    snapshot: snapshot && aged(snapshot, Date.now()),
    restored: restored.map((each) => aged(each, clusterTimeMs())),
    kept,
    missing,
  };
  return { cluster, ...step, warnings, newKeys, planned };
}

async function plan(session: Session, engine: Engine, file: OpenedFile, target: RecoveryTarget): Promise<Recovery> {
  const { request, files } = session;
  const { project } = engine.folders;
  const damages = await damagesIn(engine);
  const copies = newerCopies(damages, file);
  const own = { ...(await existingStates(engine, file, damages)), ...copies };
  const saved = Object.entries(file.stacks);
  const states = saved.map(([stack, { state }]) => ({
    stack,
    action: stateStep(state, own[stack]),
    ...(copies[stack] && { usesCopy: true }),
  }));
  const written = writtenStates({ states });
  const stateOf = (name: string) => (written.includes(name) ? file.stacks[name]?.state : own[name]) ?? {};
  for (const [name] of saved) await requireCurrent({ name, engine, opened: stateOf(name) }, true);

  const warnings = stackFileWarnings(engine, file, request.lab);
  if (states.some(({ action }) => action === "newer")) {
    const after = Object.fromEntries(saved.map(([name]) => [name, stateOf(name)]));
    const { reason, staleStack, isUnchecked } = (await file.conflictWith?.(versionsOf(after))) ?? {};
    if (isUnchecked) warnings.push(`the backend is newer than the recovery file, and ${reason}`);
    if (staleStack) warnings.push(`${reason}, but has changed since; ${removalHint(staleStack)}`);
  }
  warnings.push(...damages.map((damage) => damageWarning(damage, file)));
  const backend = backendName(engine);
  if (written.length > 0 && backend !== file.backend && !file.backend.startsWith("file:") && !isRehearsal()) {
    warnings.push(`the states were in ${file.backend}; if that backend still has them, log in to it instead`);
  }
  const clusters: ClusterRecovery[] = [];
  const names = request.clusters.length > 0 ? request.clusters : clusterStacksIn(project);
  for (const name of request.stateOnly ? [] : await inOrder(names, files)) {
    const state = stateOf(name);
    enforce(backendVerdict(name, states.find(({ stack }) => stack === name)?.action, file.location));
    if (deployedOf(state).clusterNames.length > 0) {
      const stack = new EngineStack(engine, name, state);
      const fromFile = written.includes(name) ? file.stacks[name] : undefined;
      const clusterState =
        fromFile || copies[name]
          ? new ClusterState(stack, await revealedState(state, file))
          : await ClusterState.read(stack);
      const assessment = async () =>
        withNewKeys(await assess(clusterState, files, target, fromFile), clusterState, session);
      clusters.push(recoveryOf(name, await aboutStack({ name }, assessment)));
    } else if (!file.stacks[name]) {
      const problem = `neither the recovery file nor the backend has cluster ${name}`;
      if (request.clusters.length > 0) throw new UsageError(problem);
      warnings.push(`${problem}; if it is new, run ${orrery(`up ${name}`)}`);
    }
  }
  // A recovery normally accepts an older checkout, because commits may be lost too. Replacing the keys of a running
  // cluster does not, and also checks the stack `shared`, which it deploys first.
  for (const name of clusters.flatMap(({ cluster, newKeys }) => (newKeys === "verify" ? [sharedStack, cluster] : [])))
    await requireCurrent({ name, engine, opened: stateOf(name) });
  const current = states.flatMap(({ stack, action }) => (action === "current" ? stack : []));
  if (isRehearsal()) {
    const unchanged = [...written, ...current];
    warnings.push(await checkRehearsal(engine, file, files, unchanged, target));
    warnings.push(...keptKeysWarnings(file, unchanged, clusters));
  }
  const about = { file: file.location, time: file.time, backend };
  return { ok: clusters.every(isFine), ...about, states, clusters, warnings: [...file.warnings, ...warnings] };
}

/** Warns of stack files of the site that differ from the deployed ones. */
function stackFileWarnings({ folders: { project, root } }: Engine, file: OpenedFile, isLab: boolean): string[] {
  const saved = Object.entries(file.stacks);
  const warnings = saved.flatMap(([name, { stackFile }]) => fileWarning(project, name, stackFile) ?? []);
  // The secrets of the lab are never in the stack files.
  if (!isLab)
    warnings.push(...saved.flatMap(([name, { stackFile }]) => secretsWarning(project, name, stackFile) ?? []));
  if (warnings.length > 0)
    warnings.push(`recover uses the site's stack files, and saves the deployed ones in ${join(root, "recovered")}`);
  return warnings;
}

/** Other clusters can need the secrets in an OpenBAO, or a server from which their machines boot. */
export async function inOrder(names: string[], { clusters }: Pick<StackFiles, "clusters">): Promise<string[]> {
  const sorted = new Set([...names.filter((name) => clusters[name]?.addons.openbao), ...names]);
  const order: string[] = [];
  await runSteps(
    [[...sorted]],
    1,
    async (name) => order.push(name) > 0,
    () => {},
    (name) => netbootServers(name, clusters),
  );
  return order;
}

/** Looks again, because the state's credentials or the clusters before it can have made the machines available. */
async function recoverCluster(
  session: Session,
  planned: ClusterRecovery,
  confirm: Confirm,
  deployShared: () => Promise<unknown>,
): Promise<ClusterRecovery> {
  const { request, terminal, files } = session;
  const { cluster } = planned;
  let current = planned;
  try {
    terminal.options.stop.run.throwIfAborted();
    const reassess = (): Promise<KeysAssessment & { recovery: ClusterRecovery }> =>
      session.withEngine(async (engine) => {
        const clusterState = await ClusterState.read(await engine.openOrCreate(cluster));
        await clusterState.saveCredentials();
        const assessment = await withNewKeys(
          await assess(clusterState, files, targetIn(request)),
          clusterState,
          session,
        );
        // In the lab, the ages of backups need its clock, which is only available here.
        return { ...assessment, recovery: recoveryOf(cluster, assessment) };
      });
    let assessment = await reassess();
    current = assessment.recovery;
    if (!assessment.findings && !assessment.running) return current;
    if (!hasSameSteps(current, planned)) {
      for (const line of clusterLines(current)) terminal.log(line);
      if (!(await confirm())) throw new Error("its plan was not confirmed");
    }
    if (assessment.running) {
      await takeDown(session, cluster, assessment, deployShared);
      assessment = await reassess();
    }
    const { step, findings, newKeys } = assessment;
    if (!findings) throw new Error(step.action === "blocked" ? step.reason : assessment.warnings.join("; "));
    const work = { cluster, etcd: step.action === "rebuild" ? step.etcd : undefined, dropsKeys: newKeys === "drop" };
    return { ...current, warnings: await rebuild(session, { ...work, ...findings, deployShared }) };
  } catch (error) {
    return { ...current, warnings: [], error: messageOf(error) };
  }
}
