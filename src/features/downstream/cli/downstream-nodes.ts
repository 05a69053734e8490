/** The part of `status` that looks into downstream clusters. It reads all of them at the same time. */

import type { ClusterState } from "../../../cli/cluster-state/cluster-state.ts";
import { findDownstream, fullName } from "../../../cli/project/downstream-names.ts";
import { dependsOnGit } from "../../../cli/run/depends-on-git.ts";
import type { StackRun } from "../../../cli/run/stack-run.ts";
import type { ClusterSummary } from "../../../cli/summary/stack-summary.ts";
import { aboutStack } from "../../../config/hint-context.ts";
import { clusterTimeMs } from "../../../model/cluster-time.ts";
import type { KubeconfigPath } from "../../../model/kubeconfig.ts";
import { type Observation, observe } from "../../../model/observation.ts";
import { controlPlanesOf } from "../../../operations/clients/cluster-nodes.ts";
import { adviceText } from "../../../operations/etcd/advice.ts";
import { etcdProblems, readEtcdSummary } from "../../../operations/etcd/summary.ts";
import { stateOf } from "../../../operations/health/node-states.ts";
import {
  type Management,
  readCredentials,
  readDownstreamCluster,
} from "../../../operations/managed/downstream-cluster.ts";
import { foreignText } from "../../../operations/observed/platform/foreign-text.ts";
import type { Store } from "../../../operations/snapshots/store.ts";
import { withPrivateFile } from "../../../util/private-folder.ts";
import { backupStatus, backupWarning } from "../../backups/cli/backup-status.ts";
import { dataStatus, listedItems, objectStatus } from "../../backups/cli/data-status.ts";
import { gapsIn, missingText, nextEdit } from "../../backups/cli/uncovered.ts";
import { coverageAt } from "../../backups/operations/data/coverage.ts";
import { readJobAccount } from "../../backups/operations/kept-snapshots.ts";
import { downstreamJob } from "../../backups/operations/scheduled-job.ts";
import { describeWait, readWaits } from "../operations/control-plane-waits.ts";
import { describePause, pauseOf, readClusters } from "../operations/pause.ts";
import { quickManagement, readDownstreamNodes } from "../operations/quick-access.ts";
import { downstreamBackups } from "./downstream-command.ts";

type Entry = ClusterSummary["downstream"][number];
type Inside = Pick<Entry, "nodes" | "etcd" | "problems">;

/** @param store of the management cluster */
export async function addDownstreamNodes(
  { stack, context, plan, outcome: { warnings } }: StackRun,
  summary: ClusterSummary,
  clusterState: ClusterState | undefined,
  store: Store | undefined,
): Promise<void> {
  const named = context.request.stacks
    .flatMap((name) => findDownstream(context.engine.folders.project, name) ?? [])
    .flatMap((each) => (each.stack === stack ? each.cluster : []));
  const management = quickManagement(summary.release.talos, summary.kubeconfig);
  const isAvailable = summary.downstream.some(({ machines }) => machines);
  const readOrWarn = async <T>(subject: string, request: () => Promise<T>): Promise<T | undefined> => {
    const seen = await observe(request);
    if (seen.isKnown) return seen.value;
    warnings.push(`cannot check ${subject}: ${foreignText().line(seen.reason)}`);
    return undefined;
  };
  const names = summary.downstream.map(({ name }) => name);
  const [objects, waits = []] = isAvailable
    ? await Promise.all([
        readOrWarn("whether Cluster API is paused", () => readClusters(management.kubectl)),
        readOrWarn("whether downstream control planes wait for `up`", () => readWaits(management.kubectl, names)),
      ])
    : [];
  const edit = nextEdit(stack, plan !== undefined && dependsOnGit(plan));
  const read = async (entry: Entry): Promise<string[]> => {
    const { name, machines } = entry;
    const backups = clusterState && downstreamBackups(clusterState, store, name);
    const listed = clusterState && store && listedItems(stack, clusterState, store, name);
    const hasData = named.includes(name) || Boolean(listed?.items.length);
    const readAccount = () => readJobAccount(management.kubectl, downstreamJob(name));
    const [inside, backup, data, objectsSaved] = await Promise.all([
      machines?.total ? observe(() => readInside(management, name)) : undefined,
      backups?.store && backupStatus(backups.store, Date.now(), isAvailable ? readAccount : undefined),
      hasData || listed
        ? dataStatus(machines?.total ? withAccess(management, name, coverageAt) : undefined, listed, clusterTimeMs())
        : undefined,
      machines?.total && listed?.items.length
        ? observe(() => withAccess(management, name, (path) => objectStatus(listed, path)))
        : undefined,
    ]);
    const saved = objectsSaved?.isKnown ? objectsSaved.value : {};
    // A cluster without access is only reported once.
    if (objectsSaved?.isKnown === false && !data?.problem)
      saved.objectProblems = [`cannot compare the saved objects with the cluster: ${objectsSaved.reason}`];
    const setting = (plan?.config ?? clusterState?.settings)?.downstream?.clusters[name]?.backup;
    // A user can lack a route to a cluster, so only one that is named or has backups must answer.
    const seen = data && (hasData ? { ...data, ...saved } : { items: data.items });
    const gaps = seen && listed && gapsIn(seen, { setting, deployed: listed.items });
    if (seen && (hasData || gaps?.missing.length)) entry.data = { ...seen, ...(gaps && { gaps }) };
    addInside(entry, inside, named.includes(name));
    // Without a schedule, no snapshot is overdue.
    if (backup) entry.backup = backups?.hasJob ? backup : { ...backup, problem: undefined };
    entry.paused = pauseOf(objects?.get(name));
    if (entry.paused) entry.problems = [...(entry.problems ?? []), "Cluster API is paused"];
    const keys = ["downstream", "clusters", name, "backup"];
    const missing = gaps?.missing.length ? [missingText(gaps.missing, setting, keys, edit)] : [];
    return [...warningsOf(stack, entry), ...missing.map((text) => `downstream cluster ${name}: ${text}`)];
  };
  const readings = summary.downstream.map((entry) =>
    aboutStack({ name: fullName({ stack, cluster: entry.name }), hasArguments: false }, () => read(entry)),
  );
  warnings.push(...(await Promise.all(readings)).flat(), ...waits.map((wait) => describeWait(stack, wait)));
  for (const name of new Set(named)) {
    if (!summary.downstream.some((entry) => entry.name === name))
      summary.downstream.push({ name, state: "not deployed" });
  }
}

/** @param isNamed only a named cluster has problems, because a user can lack a route to the downstream network */
function addInside(entry: Entry, inside: Observation<Inside> | undefined, isNamed: boolean): void {
  if (inside?.isKnown) Object.assign(entry, inside.value);
  if (!isNamed) entry.problems = [];
  else if (inside?.isKnown === false) entry.problems = [inside.reason];
}

function warningsOf(stack: string, { name, paused, etcd, backup, data }: Entry): string[] {
  const texts = [
    etcd?.advice && adviceText(etcd.advice),
    backup && backupWarning(backup, fullName({ stack, cluster: name })),
    ...(data?.items ?? []).map(({ problem }) => problem),
    ...(data?.objectProblems ?? []),
  ];
  return [
    ...(paused ? [describePause(stack, name, paused)] : []),
    ...texts.flatMap((text) => (text ? `downstream cluster ${name}: ${text}` : [])),
  ];
}

async function withAccess<T>(
  { kubectl }: Management,
  name: string,
  read: (kubeconfig: KubeconfigPath) => Promise<T>,
): Promise<T> {
  return withPrivateFile("kubeconfig", await readCredentials(kubectl, name, "kubeconfig"), read);
}

async function readInside(management: Management, name: string): Promise<Inside> {
  const cluster = await readDownstreamCluster(management, name);
  const [seen, etcd] = await Promise.all([observe(() => readDownstreamNodes(cluster)), readEtcdSummary(cluster)]);
  const nodes: NonNullable<Entry["nodes"]> = seen.isKnown
    ? seen.value.map((node) => ({ name: node.name, state: stateOf(node), versions: node.silence ? {} : node.versions }))
    : cluster.nodes.map((node) => ({ name: node.name, state: "unknown" }));
  const controlPlanes = controlPlanesOf(cluster.nodes).map((node) => node.name);
  const problems = [
    ...(seen.isKnown
      ? nodes.flatMap(({ name, state }) => (state === "ready" ? [] : `${name} is ${state}`))
      : [seen.reason]),
    ...etcdProblems(etcd, controlPlanes),
  ];
  return { nodes, problems, etcd };
}
