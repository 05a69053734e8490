/** Restores the items whose objects are in etcd, but whose volumes were on lost nodes. */

import { type ClusterCommand, notDeployed, withStoredCluster } from "../../../../cli/context/with-cluster.ts";
import { hintedStack } from "../../../../config/hint-context.ts";
import type { KubeconfigText } from "../../../../model/kubeconfig.ts";
import { observe } from "../../../../model/observation.ts";
import { LiveCluster } from "../../../../operations/clients/live-cluster.ts";
import { describeVolumeCause } from "../../../../operations/observed/platform/volume-causes.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import { discardLost, type ErasedItem, isStillLost, observationsOf } from "../../operations/data/after-loss.ts";
import { requireChosen } from "../../operations/data/doubt.ts";
import { readLostCausesWith } from "../../operations/data/lost-causes.ts";
import { readDataPlaces } from "../../operations/data/places.ts";
import { backupsIn, itemId } from "../../operations/data/record.ts";
import type { BackupItem } from "../../operations/data/types.ts";
import type { DataList, Fate, Journal } from "../recovery-file/records.ts";
import { restoreData } from "../restore-data.ts";
import { fateOf } from "./losses.ts";
import type { Session } from "./session.ts";

/** An API server that has just started is slow. */
const answerSeconds = 180;

/** A recovery whose etcd runs. */
export interface Running {
  cluster: string;
  plan?: ClusterPlan;
  data?: DataList;
  /** Stores a change of the journal, and returns the result. */
  note: (change?: Partial<Journal>) => Journal;
}

/**
 * Runs before the last `up`. It notes what has become of each item, deletes the PVCs of erased volumes so that `up` restores
 * them before their applications start, and deletes the lost nodes that the state and the stack file no longer have.
 */
export async function clearLost(session: Session, running: Running): Promise<void> {
  const { cluster, plan, note } = running;
  const items = plan?.backups?.items ?? [];
  const unplanned = note().lostNodes.filter((name) => plan && !plan.facts.nodes.some((node) => node.name === name));
  if (items.length === 0 && unplanned.length === 0) return;
  await withKubernetes(session, cluster, async (kubeconfig, stored) => {
    if (!note().fates && items.length > 0) note(await survey(running, kubeconfig));
    const nodes = unplanned.filter((name) => !stored.includes(name));
    await discardLost(erasedItems(running), nodes, kubeconfig);
  });
}

/** Runs after the last `up`, because a database and OpenBAO need their nodes and their operators. */
export async function restoreErased(session: Session, running: Running): Promise<void> {
  const { request, terminal } = session;
  const { cluster, note } = running;
  // A volume that waits for the user's choice must not keep the others from their restore.
  const inOrder = erasedItems(running).toSorted(
    (a, b) => Number(Boolean(a.point.rival)) - Number(Boolean(b.point.rival)),
  );
  for (const { item, point, identity } of inOrder) {
    const [observation] = await withKubernetes(session, cluster, (kubeconfig) => observationsOf([item], kubeconfig));
    const named = item.kind === "openbao" ? {} : { [item.kind]: `${item.namespace}/${item.name}` };
    if (observation && isStillLost(observation, identity)) {
      requireChosen(cluster, item, point);
      await restoreData(cluster, { ...request, ...named, at: point.time, yes: true }, terminal);
    }
    note({ fates: { ...note().fates, [itemId(item)]: "absent" } });
  }
}

/** Names the lost volumes of a cluster that has all its nodes, because `up` or `replace` has recreated them first. */
export async function lostVolumeWarnings({ request, terminal }: Session, cluster: string): Promise<string[]> {
  const read = async ({ cluster: running, kubeconfig, clusterState }: ClusterCommand): Promise<string[]> => {
    const [text, items] = [await kubeconfig(), backupsIn(clusterState.outputs)?.items];
    const causes = text ? await readLostCausesWith(running, text, { cluster: hintedStack(cluster), items }) : [];
    // Before its first `up` has finished, a cluster need not answer.
    return causes
      .filter(({ state }) => state === "failed" || clusterState.deployed.isBootstrapped)
      .map(describeVolumeCause);
  };
  const warnings = await observe(() => withStoredCluster(cluster, request, { ...terminal, log() {} }, read));
  return warnings.isKnown
    ? (warnings.value ?? [])
    : [`cannot check that its volumes have their data: ${warnings.reason}`];
}

export function erasedItems({ plan, note }: Running): ErasedItem[] {
  const { fates, points, identities } = note();
  return (plan?.backups?.items ?? []).flatMap((item) => {
    const [point, identity] = [points?.[itemId(item)], identities?.[itemId(item)]];
    return fates?.[itemId(item)] === "erased" && point && identity && !item.startEmpty ? { item, point, identity } : [];
  });
}

/** The list in the recovery file can be old, so only Kubernetes can show that a volume is erased. */
async function survey({ plan, data, note }: Running, kubeconfig: KubeconfigText): Promise<Partial<Journal>> {
  const [items, journal] = [plan?.backups?.items ?? [], note()];
  const [observations, places] = await Promise.all([
    observationsOf(items, kubeconfig),
    readDataPlaces(kubeconfig, answerSeconds),
  ]);
  const identities: Record<string, string> = Object.fromEntries(
    items.flatMap((item, index) =>
      observations[index]?.identity ? [[itemId(item), observations[index].identity]] : [],
    ),
  );
  const located = places.isKnown ? places.value.filter(({ nodes }) => nodes.length > 0) : [];
  const others = data?.items.filter((place) => !located.some((each) => itemId(each) === itemId(place))) ?? [];
  const fateNow = (item: BackupItem): Fate => {
    if (!(itemId(item) in identities)) return "absent";
    const fate = fateOf(item, [...located, ...others], journal);
    return fate === "erased" && fateOf(item, located, journal) !== "erased" ? "doubtful" : fate;
  };
  return { identities, fates: Object.fromEntries(items.map((item) => [itemId(item), fateNow(item)])) };
}

/** @param work also receives the names of the nodes in the state */
async function withKubernetes<T>(
  { request, terminal }: Session,
  cluster: string,
  work: (kubeconfig: KubeconfigText, nodes: string[]) => Promise<T>,
): Promise<T> {
  const result = await withStoredCluster(cluster, request, terminal, async (found) => {
    // In another subnet, the state has the previous endpoint until the last `up`.
    const fetched = await observe(() => new LiveCluster(found.cluster).kubeconfig());
    const kubeconfig = fetched.isKnown ? fetched.value : await found.kubeconfig();
    return { value: await work(kubeconfig ?? notDeployed(cluster), [...found.clusterState.deployed.nodes.keys()]) };
  });
  return (result ?? notDeployed(cluster)).value;
}
