import type { ClusterState } from "../../../../../cli/cluster-state/cluster-state.ts";
import type { StackFiles } from "../../../../../config/load.ts";
import { ConfigError } from "../../../../../config/problems.ts";
import { requireCredential } from "../../../../../model/credentials.ts";
import { reasonsIn } from "../../../../../model/guards.ts";
import { messageOf } from "../../../../../model/message.ts";
import { observe } from "../../../../../model/observation.ts";
import { offlineNames } from "../../../../../model/offline.ts";
import { types } from "../../../../../model/resource-types.ts";
import { isRehearsal } from "../../../../../operations/snapshots/rehearsal.ts";
import { type ClusterPlan, checkCluster } from "../../../../../program/plan/plan.ts";
import { readDataPlaces } from "../../../operations/data/places.ts";
import { itemId } from "../../../operations/data/record.ts";
import { earlierKeysIn } from "../../../operations/earlier-keys.ts";
import { noSnapshot } from "../../commands.ts";
import { recovering } from "../../recovering.ts";
import type { DataList } from "../../recovery-file/records.ts";
import type { Assessment } from "../assess.ts";
import { blocked } from "../decide.ts";
import type { Session } from "../session.ts";
import { fitVerdicts } from "../stack-file-checks.ts";
import { type Deletion, deletionVerdicts, firstStep, type KeysStep, withoutBackup } from "./decide.ts";

export interface KeysAssessment extends Assessment {
  /** @default the cluster keeps its keys */
  newKeys?: KeysStep;
  /** Of a cluster whose machines are deleted. */
  running?: { plan: ClusterPlan; data?: DataList };
}

/** @param assessment what a recovery with the same keys would do */
export async function withNewKeys(
  assessment: Assessment,
  clusterState: ClusterState,
  { request, files }: Session,
): Promise<KeysAssessment> {
  const { name } = clusterState.stack;
  const { step: begun, time } = earlierKeysIn(clusterState.deployed.resources) ?? {};
  const refused = (reason: string): Assessment => ({ step: blocked(reason), warnings: [] });
  const nodes = clusterState.stored?.nodes.map((node) => node.name) ?? [];
  const { step, verdict } = firstStep({ name, assessment, nodes, begun, request, isRehearsal: isRehearsal() });
  if (verdict.kind === "refused") return refused(verdict.text);
  if (!step) return assessment;
  if (step === "drop") return { ...assessment, newKeys: step };
  if (step === "build") {
    const note = `this finishes the run of ${time}, and keeps its new keys`;
    return { ...assessment, newKeys: "build", warnings: [...assessment.warnings, note] };
  }
  const deletion = { action: "rebuild" as const, lostNodes: nodes, etcd: noSnapshot };
  try {
    const site = withSettings(clusterState, files);
    const { plan, problems } = checkCluster(name, site);
    if (!plan) throw new ConfigError(problems);
    const blockers = assessment.step.action === "blocked" ? [assessment.step.reason] : [];
    const left = [...blockers, `changes since its backups of ${time} are lost`];
    if (step === "delete") return { step: deletion, newKeys: "delete", warnings: left, running: { plan } };
    const all = plan.facts.nodes.map(({ name, role }) => ({ name, role, state: "lost" as const }));
    const found = await readDeletion(clusterState, plan, request.discard ?? []);
    const reasons = reasonsIn([
      ...deletionVerdicts(found),
      ...fitVerdicts(clusterState, site, plan, { loss: { vms: nodes, nodes, isEmpty: true }, nodes: all }),
    ]);
    if (reasons || !found.data.isKnown) return refused(reasons);
    const data = { time: new Date().toISOString(), items: found.data.value };
    const warnings = [
      ...withoutBackup(data.items, found).map((item) => `${itemId(item)} is deleted without a backup`),
      "changes after the backups are lost, and so are objects that are in neither Git nor the stack file",
      "the bucket, Git and Pulumi's backend must work without this cluster, which Orrery cannot check",
    ];
    return { step: deletion, newKeys: "verify", warnings, running: { plan, data } };
  } catch (error) {
    return refused(messageOf(error));
  }
}

function withSettings({ settings, stack: { name } }: ClusterState, files: StackFiles): StackFiles {
  return settings && !files.clusters[name] ? { ...files, clusters: { ...files.clusters, [name]: settings } } : files;
}

async function readDeletion(
  clusterState: ClusterState,
  plan: ClusterPlan,
  discard: readonly string[],
): Promise<Deletion> {
  const { stack, stored, outputs } = clusterState;
  const kubeconfig = requireCredential(await clusterState.kubeconfig(), "kubeconfig");
  const clusters = () =>
    Promise.all(recovering().map(async (each) => (await each.managedClusters?.(clusterState, kubeconfig)) ?? []));
  const guard = clusterState.deployed.resources.outputsOf(types.deletionGuard);
  return {
    name: stack.name,
    plan,
    isProtected: guard?.protectedByComponent === true,
    isLab: Boolean(stack.engine.settings.lab),
    outputs,
    nodes: stored?.nodes ?? [],
    offline: offlineNames(await clusterState.running()),
    downstream: await observe(async () => (await clusters()).flat()),
    data: await readDataPlaces(kubeconfig),
    discard,
  };
}
