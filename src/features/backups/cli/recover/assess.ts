/** Compares a cluster in a state with its machines and with its stack file. Nothing changes. */

import { join } from "node:path";
import type { ClusterState } from "../../../../cli/cluster-state/cluster-state.ts";
import { proxmoxOf } from "../../../../cli/engine/proxmox.ts";
import { serialOf } from "../../../../cli/state/serial.ts";
import { orrery } from "../../../../config/command-name.ts";
import type { StackFiles } from "../../../../config/load.ts";
import { ConfigError } from "../../../../config/problems.ts";
import { reasonsIn } from "../../../../model/guards.ts";
import { messageOf } from "../../../../model/message.ts";
import { observe } from "../../../../model/observation.ts";
import { offlineNames, splitOffline } from "../../../../model/offline.ts";
import { once } from "../../../../model/once.ts";
import { enforce } from "../../../../model/verdict.ts";
import { olderStateProblem, readLastDeployment } from "../../../../operations/guards/cluster-serial.ts";
import { gateNodesOf } from "../../../../operations/nodes/running-cluster.ts";
import { nodeClaims } from "../../../../operations/observed/vm-claims.ts";
import { isRehearsal } from "../../../../operations/snapshots/rehearsal.ts";
import type { StoreAccess, StoredSnapshot } from "../../../../operations/snapshots/store.ts";
import { type ClusterPlan, checkCluster } from "../../../../program/plan/plan.ts";
import { identifyVms } from "../../../../proxmox/vms/identify-vms.ts";
import { readProgress, restoreRecordIn } from "../../operations/restore/restore-record.ts";
import { type Remains, remainsOf } from "../../operations/restore/surviving-nodes.ts";
import { noSnapshot } from "../commands.ts";
import { type ManagedRemains, recovering } from "../recovering.ts";
import type { SavedStack } from "../recovery-file/archive.ts";
import { type DataList, type Journal, readRecord } from "../recovery-file/records.ts";
import { isSamePlace, storeFor } from "./bucket.ts";
import { blocked, type ClusterStep, clusterStep, keysVerdict, lossOf, remoteIn } from "./decide.ts";
import { itemsIn } from "./losses.ts";
import { journalFor, newestSnapshot, withBackups } from "./plan-data.ts";
import type { Loss } from "./prune-state.ts";
import { fitVerdicts, releaseWarnings } from "./stack-file-checks.ts";

export interface Assessment {
  step: ClusterStep;
  warnings: string[];
  /** @default the step changes nothing */
  findings?: RecoveryInputs;
}

/** Observations on which a recovery rests. */
export interface RecoveryInputs {
  loss: Loss;
  journal: Journal;
  /** @default its settings are not readable */
  plan?: ClusterPlan;
  /** @default unknown */
  data?: DataList;
  /** @default it has no bucket */
  access?: StoreAccess;
  /** Whether the state names another bucket. */
  hasMoved: boolean;
  /** The one in the bucket that etcd gets. @default none, or the user has named it */
  snapshot?: StoredSnapshot;
}

export interface RecoveryTarget {
  /** Value of `--etcd`. @default none */
  etcd?: string;
  /** Whether the run cannot use a snapshot, because the cluster gets new keys. @default false */
  startsEmpty?: boolean;
  /** Value of `--at` in ISO 8601. @default none */
  until?: string;
  /** Value of `--line`. @default none */
  line?: Journal["line"];
}

/**
 * @param clusterState with its secrets
 * @param saved supplies the records while the backend does not have the state
 * @throws Error if a control plane has the keys of another cluster
 */
export async function assess(
  clusterState: ClusterState,
  site: StackFiles,
  target: RecoveryTarget,
  saved?: SavedStack,
): Promise<Assessment> {
  const { stored, deployed } = clusterState;
  const { name, engine } = clusterState.stack;
  const { isBootstrapped = false, isRebuilt } = deployed;
  if (!stored || !(isBootstrapped || isRebuilt)) {
    return {
      step: { action: "none" },
      warnings: [`its first \`up\` had not finished; run ${orrery(`up ${name} --refresh`)}`],
    };
  }
  const config = site.clusters[name] ?? clusterState.settings;
  const files = config ? { ...site, clusters: { ...site.clusters, [name]: config } } : site;
  const { plan, problems = [] } = config ? checkCluster(name, files) : {};
  const { remains, offline, inventory } = await findRemains(clusterState, files, plan);
  const foreign = remains.nodes.filter(({ state }) => state === "foreign").map((node) => node.name);
  enforce(keysVerdict(name, remains));

  const managed: ManagedRemains = {};
  if (!remains.hasQuorum)
    for (const each of recovering()) Object.assign(managed, await each.remains?.(clusterState, config, inventory));
  // Another machine can have begun the recovery.
  const earlier =
    (saved ? saved.journal : readRecord(engine.folders, name, "recovering")) ??
    (isRebuilt && { etcd: noSnapshot, hasEtcd: true, lostNodes: [], backups: {} });
  const data = saved?.data ?? readRecord(engine.folders, name, "data");
  const step = clusterStep(remains, {
    etcd: target.etcd,
    offline,
    remote: target.startsEmpty || isRehearsal() ? [] : remoteIn(data),
    journal: earlier,
    isUnstarted: !isBootstrapped,
    isRestoring: readProgress(restoreRecordIn(join(engine.folders.root, name)))?.isOutdated === false,
    ...managed,
  });
  if (step.action === "blocked") return { step, warnings: [] };
  const warnings = [
    ...remains.nodes.flatMap(({ reason }) => reason ?? []),
    ...foreign.map((node) => `${node} has the keys of another cluster`),
  ];
  // The program would only refuse the state after the recovery has cleared the volumes of its lost nodes.
  const older = remains.hasQuorum ? await olderProblem(clusterState) : undefined;
  if (step.action === "none") return { step, warnings: older ? [...warnings, older] : warnings };
  if (older) return { step: blocked(older), warnings };
  if (config && !plan) return { step: blocked(new ConfigError(problems).message), warnings };

  const planned = plan?.facts.nodes.map((node) => node.name);
  const loss = lossOf(step, remains, { planned, offline, isBootstrapped });
  if (!site.clusters[name])
    warnings.push("recover runs pulumi refresh and pulumi up for all resources of your program, without a preview");
  if (plan) warnings.push(...releaseWarnings(clusterState, plan, loss));
  if (loss.isEmpty) warnings.push(...emptyStartWarnings(plan));
  try {
    const unfit = plan && reasonsIn(fitVerdicts(clusterState, files, plan, { loss, nodes: remains.nodes }));
    if (unfit) return { step: blocked(unfit), warnings };
    const store = await storeFor(clusterState, plan);
    const begun = journalFor(step, {
      earlier,
      target,
      loss,
      remains,
      stored,
      state: clusterState.state,
      planned: plan?.facts.nodes,
    });
    const isLatest = step.action === "rebuild" && step.etcd === "latest";
    const snapshot = isLatest ? await newestSnapshot(name, store, begun.until) : undefined;
    const etcd = begun.until ? snapshot && { etcd: snapshot.name } : undefined;
    const journal = await withBackups(
      { cluster: name, journal: { ...begun, ...etcd }, data, ...itemsIn(plan) },
      clusterState,
      store,
    );
    const hasMoved = store !== undefined && !isSamePlace(store.access, clusterState.outputs.backupStore as StoreAccess);
    const findings = { loss, journal, plan, data, access: store?.access, hasMoved, snapshot };
    return { step: { ...step, ...etcd }, warnings, findings };
  } catch (error) {
    return { step: blocked(messageOf(error)), warnings };
  }
}

async function olderProblem(clusterState: ClusterState): Promise<string | undefined> {
  const { name, opened } = clusterState.stack;
  const kubeconfig = clusterState.outputs.kubeconfig as string | undefined;
  const last = await readLastDeployment({ kubeconfig, cluster: await clusterState.running() });
  return olderStateProblem(name, serialOf(opened), last);
}

async function findRemains(clusterState: ClusterState, { shared }: StackFiles, plan?: ClusterPlan) {
  const { name, engine } = clusterState.stack;
  const cluster = await clusterState.running();
  // The stack file has the MAC addresses of new machines, and where they wait.
  const planned = new Map((plan ? gateNodesOf(plan.facts) : []).map((node) => [node.name, node]));
  const { nodes, offline } = splitOffline(cluster.nodes.map((node) => ({ ...planned.get(node.name), ...node })));
  const claims = nodeClaims(clusterState.deployed, plan?.facts.nodes ?? []);
  const vms = new Map(claims.map((claim) => [claim.name, claim]));
  const api = once(() => proxmoxOf(engine, name, shared.proxmox));
  const inventory = once(() => observe(async () => identifyVms(await api(), claims)));
  const known = { vms, inventory, hosts: Object.keys(shared.proxmox.hosts) };
  const remains: Remains =
    nodes.length > 0 || clusterState.deployed.isBootstrapped
      ? await remainsOf({ ...cluster, nodes }, known)
      : { hasQuorum: false, nodes: [] };
  return { remains, offline: [cluster, { offline }].flatMap(offlineNames), inventory };
}

function emptyStartWarnings(plan: ClusterPlan | undefined): string[] {
  const hasCephDisks =
    plan?.facts.nodes.some(({ metal }) => metal) && plan.addons.some(({ name }) => name.startsWith("rook-ceph"));
  return hasCephDisks
    ? ["a new Ceph cluster does not use disks with old data; see docs/recovery.md#everything-is-lost"]
    : [];
}
