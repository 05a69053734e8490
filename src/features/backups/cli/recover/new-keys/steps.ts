/**
 * The steps of `recover --new-keys`. A running cluster is backed up and deleted, so that only a total loss remains. Its
 * recovery then drops the old keys from the state, which also has the progress, so any machine can continue.
 */

import { type ClusterCommand, withStoredCluster } from "../../../../../cli/context/with-cluster.ts";
import type { EngineStack } from "../../../../../cli/engine/engine.ts";
import { proxmoxOf } from "../../../../../cli/engine/proxmox.ts";
import { runRequest } from "../../../../../cli/run/run.ts";
import type { ExportedState } from "../../../../../cli/state/format.ts";
import { storedIn } from "../../../../../cli/state/format.ts";
import { breakStaleLocks } from "../../../../../cli/state-repair/locks.ts";
import { orrery } from "../../../../../config/command-name.ts";
import { enforceGuard } from "../../../../../model/guards.ts";
import { messageOf } from "../../../../../model/message.ts";
import { once } from "../../../../../model/once.ts";
import { ClusterLock } from "../../../../../operations/guards/cluster-lock.ts";
import { gateNodesOf } from "../../../../../operations/nodes/running-cluster.ts";
import { nodeClaims } from "../../../../../operations/observed/vm-claims.ts";
import { isRehearsal } from "../../../../../operations/snapshots/rehearsal.ts";
import type { ClusterPlan } from "../../../../../program/plan/plan.ts";
import { Backup } from "../../../operations/backup.ts";
import { earlierKeysIn } from "../../../operations/earlier-keys.ts";
import {
  deleteMachines,
  type Machines,
  requireBegunDeletion,
  requireDeletableVms,
} from "../../../operations/restore/delete-machines.ts";
import { backUp } from "../../commands.ts";
import { writeRecord } from "../../recovery-file/records.ts";
import type { Session } from "../session.ts";
import type { KeysAssessment } from "./assess.ts";
import { withDeletion, withRenewalFinished } from "./state.ts";
import { verifyBackups } from "./verify.ts";

/** The actions that need an engine or a cluster. Tests replace them. */
const realActions = {
  runRequest,
  withStoredCluster,
  verifyBackups,
  requireDeletableVms,
  requireBegunDeletion,
  deleteMachines,
};

type Actions = typeof realActions;

/** Deletes the machines of a cluster, once its backups are known to work. */
export async function takeDown(
  session: Session,
  cluster: string,
  { newKeys, running }: KeysAssessment,
  deployShared: () => Promise<unknown>,
  actions: Actions = realActions,
): Promise<void> {
  if (!running) return;
  const { request } = session;
  const terminal = { ...session.terminal, log: (line: string) => session.terminal.log(`${cluster}: ${line}`) };
  const machinesOf = (found: ClusterCommand): Machines => machinesIn(found, running.plan, session);
  if (newKeys === "verify") {
    await deployShared();
    await requireDeployable(session, cluster, actions);
    await actions.withStoredCluster(cluster, { ...request, action: "rotate" }, terminal, (found) =>
      new ClusterLock({ cluster: found.cluster, command: "recover" }).use(async () => {
        const { stack } = found.clusterState;
        await actions.requireDeletableVms(machinesOf(found));
        found.log(`saved an etcd snapshot as ${await new Backup(found).run()}`);
        await actions.verifyBackups(found, running.data?.items ?? [], request.discard ?? []);
        terminal.options.stop.run.throwIfAborted();
        writeRecord(stack.engine.folders, cluster, "data", running.data);
        await editSecrets(stack, withDeletion);
      }),
    );
  }
  await actions.withStoredCluster(cluster, request, terminal, async (found) => {
    if (newKeys === "delete") await actions.requireBegunDeletion(machinesOf(found));
    await actions.deleteMachines(machinesOf(found));
  });
}

/** Saves the first snapshot with the new keys, and ends the renewal. Returns warnings. */
export async function finishRenewal({ request, terminal, withEngine }: Session, cluster: string): Promise<string[]> {
  const warnings = await (isRehearsal() ? Promise.resolve() : backUp(cluster, request, terminal)).then(
    () => [],
    (error: unknown) => [`${messageOf(error)}; afterwards, run ${orrery(`backup ${cluster}`)}`],
  );
  await withEngine(async (engine) => editSecrets(await engine.openOrCreate(cluster), withRenewalFinished));
  return warnings;
}

export async function editSecrets(stack: EngineStack, change: (state: ExportedState) => ExportedState): Promise<void> {
  await breakStaleLocks(stack);
  await stack.state.edit(change, { showSecrets: true });
}

/** A missing secret or chart must not stop the `up` after the deletion. */
async function requireDeployable(
  { request, terminal, files, withEngine }: Session,
  stack: string,
  actions: Actions,
): Promise<void> {
  const state = await withEngine((engine) => engine.readState(stack));
  // An earlier run has checked it, and the program refuses to run since.
  if (!files.clusters[stack] || earlierKeysIn(storedIn(state ?? {}))?.step) return;
  const outcome = await actions.runRequest(
    { ...request, verb: "preview", stacks: [stack], only: true, parallel: 1 },
    { ...terminal.options, purpose: "rescue" },
  );
  const causes = outcome?.stacks[0]?.failure?.causes.map(({ message }) => message) ?? [];
  const problem = [...causes, `nothing was deleted, because ${orrery(`preview ${stack}`)} fails`].join("\n");
  enforceGuard("new-keys-preview", outcome?.ok ? undefined : problem);
}

function machinesIn(
  { clusterState, cluster, log }: ClusterCommand,
  { facts, config }: ClusterPlan,
  { files }: Session,
): Machines {
  const { engine, name } = clusterState.stack;
  const planned = new Map(gateNodesOf(facts).map((node) => [node.name, node]));
  return {
    cluster: { ...cluster, nodes: cluster.nodes.map((node) => ({ ...planned.get(node.name), ...node })) },
    vms: nodeClaims(clusterState.deployed, facts.nodes),
    deployed: clusterState.deployed,
    allowDataLoss: config.allowDataLoss,
    diskEncryption: config.machine.diskEncryption,
    api: once(() => proxmoxOf(engine, name, files.shared.proxmox)),
    timeoutSeconds: config.rollout.healthTimeoutSeconds,
    log,
  };
}
