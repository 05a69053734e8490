import { expiringCertificates } from "../../../operations/certificates/expiring-certificates.ts";
import { controlPlanesOf } from "../../../operations/clients/cluster-nodes.ts";
import type { SharedAnswers } from "../../../operations/clients/shared-answers.ts";
import type { Condition } from "../../../operations/conditions/conditions.ts";
import { plannedAbsence } from "../../../operations/conditions/conditions.ts";
import { adviceText } from "../../../operations/etcd/advice.ts";
import { readEtcdSummary } from "../../../operations/etcd/summary.ts";
import { readNodeVersions } from "../../../operations/observed/node-versions.ts";
import { readTalosCauses, withTalosCauses } from "../../../operations/observed/platform/talos-causes.ts";
import { otherImages } from "../../../operations/observed/running-release.ts";
import { storeOf } from "../../cluster-state/cluster-files.ts";
import type { ClusterState } from "../../cluster-state/cluster-state.ts";
import { knownFaults } from "../../cluster-state/vulnerabilities.ts";
import { differences } from "../../summary/differences.ts";
import { type ClusterSummary, isAvailable } from "../../summary/stack-summary.ts";
import type { StackRun } from "../stack-run.ts";
import { readStackVms, reportCopiedVms, type StackVms } from "./copied-vms.ts";
import { type LocatedCluster, locateCluster } from "./displaced-nodes.ts";
import { reportOutdatedFiles, statusOfFeatures } from "./feature-status.ts";
import { addRemaining } from "./pending-settings.ts";
import { addPlatform, readyAmong } from "./platform.ts";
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
  /** Already has the list of nodes from which `summary` was made. */
  answers: SharedAnswers;
}

/** Runs the checks of `status` that query a cluster, its bucket and its Git repository, and completes the summary. */
export async function examineCluster(cluster: DeployedCluster): Promise<void> {
  const { run, clusterState, summary, conditions, isBehind, answers } = cluster;
  const [running, vms] = await Promise.all([
    locateCluster(run, clusterState),
    readStackVms(run, clusterState.deployed),
  ]);
  const silent = run.isShutDown ? [] : await readHealth(cluster, { ...running, answers }, vms);
  const examined = { run, clusterState, summary, answers, store: storeOf(run.context.engine.folders, run.stack) };
  for (const part of statusOfFeatures()) await part.afterHealth?.(examined);
  reportOfflineNodes(cluster);
  if (!isBehind) await reportCopiedVms(run, clusterState.deployed, vms);
  for (const part of statusOfFeatures()) await part.afterMachines?.(examined);
  await reportCertificates(cluster);
  await reportStrandedObjects(cluster);

  if (!isBehind) await reportDifferences(cluster, vms);
  if (conditions.length === 0) await reportOtherImages(cluster, running, silent);
  if (conditions.length === 0 && !isBehind) await reportOutdatedFiles(run);
  reportKnownFaults(cluster);
  for (const part of statusOfFeatures()) await part.finishStatus?.(examined);
}

/**
 * Reads etcd, the versions of the nodes, the add-ons, and the settings that are not in effect.
 * @returns the nodes on which Talos does not answer. Further requests to them would only repeat that
 */
async function readHealth(
  { run, clusterState, summary, conditions, answers }: DeployedCluster,
  cluster: LocatedCluster,
  vms: StackVms,
): Promise<string[]> {
  const expected = cluster.nodes.filter(({ name }) => !plannedAbsence(conditions, name));
  const silent = await readSilentNodes(run, { ...cluster, nodes: expected }, readyAmong(summary.nodes));
  const names = silent.map(({ node }) => node.name);
  const answering = { ...cluster, nodes: expected.filter(({ name }) => !names.includes(name)) };
  const [etcd, versions, ofTalos] = await Promise.all([
    readEtcdSummary(cluster),
    readNodeVersions(cluster, isAvailable(summary) ? answers.kubectl : undefined),
    readTalosCauses(answering, readyAmong(summary.nodes), (text) => run.outcome.warnings.push(text)),
    addPlatform(
      run,
      clusterState.stack,
      clusterState.deployed,
      (run.plan?.config ?? clusterState.settings)?.rollout.healthChecks,
      answers,
    ),
    // The checks of downstream clusters get a kubeconfig from a control plane node.
    controlPlanesOf(answering.nodes).length > 0 && addRemaining(run, answering, clusterState.deployed),
  ]);
  summary.etcd = etcd;
  summary.platform &&= withTalosCauses(summary.platform, ofTalos);
  reportSilentNodes(run, summary, { silent, probed: expected.map(({ name }) => name), vms });
  for (const node of summary.nodes) node.versions = versions.get(node.name) ?? {};
  if (etcd?.advice) run.outcome.warnings.push(adviceText(etcd.advice));
  return names;
}

function reportOfflineNodes({ run, summary }: DeployedCluster): void {
  for (const { name } of summary.nodes.filter(({ state }) => state === "offline, but running")) {
    run.outcome.warnings.push(`${name} runs, but is offline; to use it again, remove its \`offline\` and run \`up\``);
  }
}

async function reportCertificates({ run, summary }: DeployedCluster): Promise<void> {
  if (!isAvailable(summary)) return;
  const warn = (...texts: string[]): void => void run.outcome.warnings.push(...texts);
  warn(...(await expiringCertificates(summary.kubeconfig, run.plan?.addons ?? [], Date.now(), warn)));
}

async function reportStrandedObjects({ run, summary, answers }: DeployedCluster): Promise<void> {
  if (!isAvailable(summary)) return;
  run.outcome.warnings.push(...(await strandedObjects(answers, run.plan?.addons ?? [])));
}

/** Compares the nodes with the stack file, except those whose VM has settings that are not in effect yet. */
async function reportDifferences(
  { run, clusterState, summary, answers }: DeployedCluster,
  vms: StackVms,
): Promise<void> {
  if (!run.plan || !isAvailable(summary)) return;
  const pending = summary.remaining?.flatMap(({ kind, nodes }) => (kind === "vm" ? nodes : [])) ?? [];
  const nodes = (clusterState.stored?.nodes ?? []).flatMap((node) => {
    const { ownership } = (vms.isKnown && vms.value.owned.find(({ claim }) => claim.name === node.name)) || {};
    const config = ownership?.kind === "own" ? ownership.guest.config : undefined;
    return pending.includes(node.name) ? [] : { ...node, config };
  });
  run.outcome.warnings.push(...differences(run.stack, await answers.nodeList(), run.plan.facts, nodes));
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

/** Must follow `reportOutdatedFiles`, which reads the objects in Git. */
function reportKnownFaults({ run, clusterState, summary }: DeployedCluster): void {
  const { stack, plan, context, outcome, objectsInGit } = run;
  if (!plan) return;
  const seen = { addons: summary.platform?.addons, inGit: objectsInGit };
  const faults = knownFaults(stack, plan, context.selection.files, clusterState.stack.deployed, seen);
  outcome.warnings.push(...faults);
  if (faults.length > 0) outcome.knownFaults = faults;
}
