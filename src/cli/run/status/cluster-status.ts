import { settingsPlace } from "../../../config/command-name.ts";
import { backupStatus, backupWarning } from "../../../features/backups/cli/backup-status.ts";
import { dataStatus, listedItems, objectStatus } from "../../../features/backups/cli/data-status.ts";
import { gapsIn, missingText, nextEdit, optOutGaps, undeployedGaps } from "../../../features/backups/cli/uncovered.ts";
import { coverageAt } from "../../../features/backups/operations/data/coverage.ts";
import { ownJobAccount } from "../../../features/backups/operations/kept-snapshots.ts";
import { reportDownstreamAddons } from "../../../features/downstream/cli/downstream-addons.ts";
import { addDownstreamNodes } from "../../../features/downstream/cli/downstream-nodes.ts";
import { reportTenantIds } from "../../../features/downstream/cli/tenant-ids.ts";
import { reportGit } from "../../../features/gitops/cli/git-status.ts";
import { reportPausedApplications } from "../../../features/gitops/cli/paused-applications.ts";
import { clusterTimeMs } from "../../../model/cluster-time.ts";
import { expiringCertificates } from "../../../operations/certificates/expiring-certificates.ts";
import { controlPlanesOf } from "../../../operations/clients/cluster-nodes.ts";
import type { Condition } from "../../../operations/conditions/conditions.ts";
import { plannedAbsence } from "../../../operations/conditions/conditions.ts";
import { adviceText } from "../../../operations/etcd/advice.ts";
import { readEtcdSummary } from "../../../operations/etcd/summary.ts";
import { readNodeVersions } from "../../../operations/observed/node-versions.ts";
import { readTalosCauses, withTalosCauses } from "../../../operations/observed/platform/talos-causes.ts";
import { otherImages } from "../../../operations/observed/running-release.ts";
import type { Store } from "../../../operations/snapshots/store.ts";
import { clusterFiles, storeOf } from "../../cluster-state/cluster-files.ts";
import type { ClusterState } from "../../cluster-state/cluster-state.ts";
import { knownFaults } from "../../cluster-state/vulnerabilities.ts";
import { readDifferences } from "../../summary/differences.ts";
import type { ClusterSummary } from "../../summary/stack-summary.ts";
import { dependsOnGit } from "../depends-on-git.ts";
import type { StackRun } from "../stack-run.ts";
import { readStackVms, reportCopiedVms, type StackVms } from "./copied-vms.ts";
import { type LocatedCluster, locateCluster } from "./displaced-nodes.ts";
import { addRemaining } from "./pending-settings.ts";
import { addDownstreamPlatforms, addPlatform, readyAmong } from "./platform.ts";
import { readSilentNodes, reportSilentNodes } from "./silent-nodes.ts";
import { strandedObjects } from "./stranded-objects.ts";

/** Data that `status` has read before it asks the cluster. */
interface DeployedCluster {
  run: StackRun;
  clusterState: ClusterState;
  summary: ClusterSummary;
  conditions: Condition[];
  /** Whether the cluster was deployed from a newer checkout. The stack file is then not compared with it. */
  isBehind: boolean;
}

/** The steps of `status` that ask a deployed cluster, its bucket and its repository. They complete the summary. */
export async function examineCluster(cluster: DeployedCluster): Promise<void> {
  const { run, clusterState, summary, conditions, isBehind } = cluster;
  const [running, vms] = await Promise.all([
    locateCluster(run, clusterState),
    readStackVms(run, clusterState.deployed),
  ]);
  const silent = run.isShutDown ? [] : await readHealth(cluster, running, vms);
  const store = storeOf(run.context.engine.folders, run.stack);
  if (store) await reportSnapshots(cluster, store);
  reportOfflineNodes(cluster);
  if (!isBehind) await reportCopiedVms(run, clusterState.deployed, vms);
  await reportDataBackups(cluster, store);
  await reportCertificates(cluster);
  await reportStrandedObjects(cluster);

  if (!isBehind) await reportDifferences(cluster, vms);
  if (conditions.length === 0) await reportOtherImages(cluster, running, silent);
  if (conditions.length === 0 && !isBehind) await reportGit(run);
  reportKnownFaults(cluster);
  await reportPausedApplications(run);

  await reportDownstreamAddons(run, clusterState.stack);
  await reportTenantIds(run);
  await addDownstreamNodes(run, summary, clusterState, store);
  await addDownstreamPlatforms(run, clusterState.stack, summary);
}

/**
 * Reads etcd, the versions of the nodes, the add-ons, and the settings that are not in effect.
 * @returns the nodes on which Talos does not answer. Further requests to them would only repeat that
 */
async function readHealth(
  { run, clusterState, summary, conditions }: DeployedCluster,
  cluster: LocatedCluster,
  vms: StackVms,
): Promise<string[]> {
  const expected = cluster.nodes.filter(({ name }) => !plannedAbsence(conditions, name));
  const silent = await readSilentNodes(run, { ...cluster, nodes: expected });
  const names = silent.map(({ node }) => node.name);
  const answering = { ...cluster, nodes: expected.filter(({ name }) => !names.includes(name)) };
  const [etcd, versions, ofTalos] = await Promise.all([
    readEtcdSummary(cluster),
    readNodeVersions(cluster, isAvailable(summary) ? summary.kubeconfig : undefined),
    readTalosCauses(answering, readyAmong(summary.nodes)),
    addPlatform(
      run,
      clusterState.stack,
      clusterState.deployed,
      (run.plan?.config ?? clusterState.settings)?.rollout.healthChecks,
    ),
    // It gets its kubeconfig from a control plane node.
    controlPlanesOf(answering.nodes).length > 0 && addRemaining(run, answering, clusterState.deployed),
  ]);
  summary.etcd = etcd;
  summary.platform &&= withTalosCauses(summary.platform, ofTalos);
  reportSilentNodes(run, summary, { silent, probed: expected.map(({ name }) => name), vms });
  for (const node of summary.nodes) node.versions = versions.get(node.name) ?? {};
  if (etcd?.advice) run.outcome.warnings.push(adviceText(etcd.advice));
  return names;
}

async function reportSnapshots({ run, summary }: DeployedCluster, store: Store): Promise<void> {
  const readAccount = () => ownJobAccount(summary.kubeconfig);
  summary.backup = await backupStatus(store, Date.now(), isAvailable(summary) ? readAccount : undefined);
  const warning = backupWarning(summary.backup, run.stack);
  if (warning) run.outcome.warnings.push(warning);
}

function reportOfflineNodes({ run, summary }: DeployedCluster): void {
  for (const { name } of summary.nodes.filter(({ state }) => state === "offline, but running")) {
    run.outcome.warnings.push(`${name} runs, but is offline; to use it again, remove its \`offline\` and run \`up\``);
  }
}

async function reportDataBackups(
  { run, clusterState, summary }: DeployedCluster,
  store: Store | undefined,
): Promise<void> {
  const listed = store && listedItems(run.stack, clusterState, store);
  const coverage = isAvailable(summary) ? coverageAt(summary.kubeconfig) : undefined;
  const [data, saved] = await Promise.all([
    dataStatus(coverage, listed, clusterTimeMs()),
    isAvailable(summary) ? objectStatus(listed, summary.kubeconfig) : undefined,
  ]);
  summary.data = { ...data, ...saved };
  run.outcome.warnings.push(...data.items.flatMap(({ problem }) => problem ?? []), ...(saved?.objectProblems ?? []));
  const config = run.plan?.config ?? clusterState.settings;
  const setting = config?.backup;
  const hasBucket = Boolean(store ?? run.context.selection.files.shared.backup);
  const optedOut = config && optOutGaps(config, hasBucket, settingsPlace());
  // A failed first `up` has recorded no add-ons, and has its own warning.
  const undeployed = summary.addons.length > 0 ? undeployedGaps(run.plan?.addons ?? [], summary.addons) : undefined;
  run.outcome.warnings.push(...(undeployed?.failing ?? []), ...(optedOut?.failing ?? []));
  const gaps = optedOut ?? (store ? gapsIn(summary.data, { setting, deployed: listed?.items ?? [] }) : undeployed);
  if (gaps) summary.data.gaps = gaps;
  if (!gaps?.missing.length) return;
  const edit = nextEdit(run.stack, run.plan !== undefined && dependsOnGit(run.plan));
  run.outcome.warnings.push(missingText(gaps.missing, setting, ["backup"], edit));
}

async function reportCertificates({ run, summary }: DeployedCluster): Promise<void> {
  if (!isAvailable(summary)) return;
  run.outcome.warnings.push(...(await expiringCertificates(summary.kubeconfig, run.plan?.addons ?? [])));
}

async function reportStrandedObjects({ run, summary }: DeployedCluster): Promise<void> {
  if (!isAvailable(summary)) return;
  run.outcome.warnings.push(...(await strandedObjects(summary.kubeconfig, run.plan?.addons ?? [])));
}

/** Compares the nodes with the stack file, except those whose VM has settings that are not in effect yet. */
async function reportDifferences({ run, clusterState, summary }: DeployedCluster, vms: StackVms): Promise<void> {
  if (!run.plan) return;
  const pending = summary.remaining?.flatMap(({ kind, nodes }) => (kind === "vm" ? nodes : [])) ?? [];
  const nodes = (clusterState.stored?.nodes ?? []).flatMap((node) => {
    const { ownership } = (vms.isKnown && vms.value.owned.find(({ claim }) => claim.name === node.name)) || {};
    const config = ownership?.kind === "own" ? ownership.guest.config : undefined;
    return pending.includes(node.name) ? [] : { ...node, config };
  });
  const files = clusterFiles(run.context.engine.folders, run.stack);
  run.outcome.warnings.push(...(await readDifferences(run.stack, run.plan.facts, files, nodes)));
}

async function reportOtherImages(
  { run, clusterState, summary }: DeployedCluster,
  cluster: LocatedCluster,
  silent: string[],
): Promise<void> {
  const isReady = readyAmong(summary.nodes);
  const nodes = cluster.nodes.filter(({ name }) => isReady(name) && !silent.includes(name));
  run.outcome.warnings.push(...(await otherImages(clusterState.deployed, { ...cluster, nodes }, run.plan?.config)));
}

/** Must follow `reportGit`, which reads the objects in Git. */
function reportKnownFaults({ run, clusterState, summary }: DeployedCluster): void {
  const { stack, plan, context, outcome, objectsInGit } = run;
  if (!plan) return;
  const seen = { addons: summary.platform?.addons, inGit: objectsInGit };
  const faults = knownFaults(stack, plan, context.selection.files, clusterState.stack.deployed, seen);
  outcome.warnings.push(...faults);
  if (faults.length > 0) outcome.knownFaults = faults;
}

/** Returns whether Kubernetes has answered. */
function isAvailable({ nodes }: ClusterSummary): boolean {
  return nodes.some(({ state, offline }) => !offline && state !== "unknown");
}
