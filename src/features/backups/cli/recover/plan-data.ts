/** Chooses the etcd snapshot and the backup of each item, before a recovery changes anything. */

import type { ClusterState } from "../../../../cli/cluster-state/cluster-state.ts";
import type { ExportedState } from "../../../../cli/state/format.ts";
import { orrery } from "../../../../config/command-name.ts";
import type { NodePlan } from "../../../../model/facts.ts";
import { enforceGuard } from "../../../../model/guards.ts";
import { observe } from "../../../../model/observation.ts";
import type { StoredCluster } from "../../../../operations/observed/stored-state.ts";
import type { Store, StoredSnapshot } from "../../../../operations/snapshots/store.ts";
import { deployedSteps } from "../../operations/data/step-record.ts";
import type { Remains } from "../../operations/restore/surviving-nodes.ts";
import type { Journal } from "../recovery-file/records.ts";
import { backupOf } from "./bucket.ts";
import type { ClusterStep } from "./decide.ts";
import { type Before, fateIn, listItems, scheduledIn } from "./losses.ts";
import { type Loss, restoreStepsIn } from "./prune-state.ts";

interface Situation {
  /** @default no recovery was interrupted */
  earlier?: Journal;
  target: Pick<Journal, "until" | "line">;
  loss: Loss;
  remains: Remains;
  stored: StoredCluster;
  state: ExportedState;
  /** @default the stack file is not readable */
  planned?: readonly Pick<NodePlan, "name" | "settings">[];
}

/**
 * Continues the journal of an interrupted recovery. A further loss, or another restore of etcd, needs a new look at the data.
 * @throws Error if the time differs from that of data that can be restored already
 */
export function journalFor(step: Extract<ClusterStep, { lostNodes: string[] }>, situation: Situation): Journal {
  const { earlier, target, state } = situation;
  const { lostNodes } = step;
  const wiped = wipedNodesOf(situation);
  // Once the cluster has run again, a reinstalled node can have new data. Any `up` brings the steps back.
  const isOutdated = (name: string): boolean => restoreStepsIn(state).length > 0 && !wiped.includes(name);
  const stillWiped = earlier?.fates ? [] : (earlier?.wipedNodes ?? []).filter((name) => !isOutdated(name));
  const wipedNodes = [...new Set([...stillWiped, ...wiped])];
  const etcd = step.action === "rebuild" ? step.etcd : undefined;
  if (earlier && !etcd && lostNodes.length === earlier.lostNodes.length) {
    // A journal without `fates` has no backups with which to replace a volume.
    const current = earlier.points && !earlier.fates && { wipedNodes };
    const problem = `its recovery has begun with the backups of ${earlier.until ?? "the latest time"}; finish it without --at, then use restore --at`;
    enforceGuard("recover-time", (target.until ?? earlier.until) === earlier.until ? undefined : problem);
    return { line: target.line, ...earlier, ...current };
  }
  return {
    etcd: etcd ?? earlier?.etcd,
    hasEtcd: !etcd,
    lostNodes,
    wipedNodes,
    until: target.until ?? earlier?.until,
    line: target.line ?? earlier?.line,
    backups: {},
    ...(earlier?.scheduled && { scheduled: earlier.scheduled }),
  };
}

/** Returns the lost nodes of which no disk with data is left. A device of the host can be a disk, and outlives its VM. */
function wipedNodesOf({ loss, remains, stored, planned = [] }: Situation): string[] {
  const withDevices = planned.flatMap(({ name, settings: { pciDevices = [], usbDevices = [] } }) =>
    pciDevices.length + usbDevices.length > 0 ? name : [],
  );
  return stored.nodes
    .filter(({ name }) => remains.nodes.some((node) => node.name === name && node.state === "lost"))
    .filter(({ name, vmId, formerVm }) => (vmId ?? formerVm) !== undefined && !withDevices.includes(name))
    .filter(({ name, disks }) => loss.vms.includes(name) || disks?.length === 1)
    .map(({ name }) => name);
}

/**
 * Returns the journal with the backups of the items that it does not have yet. A rebuilt cluster takes backups too, so
 * the others stay.
 * @throws Error if the backups of a lost item are unknown
 */
export async function withBackups(
  before: Before,
  clusterState: ClusterState,
  store: Store | undefined,
): Promise<Journal> {
  const journal = { ...before.journal, backups: { ...before.journal.backups }, points: { ...before.journal.points } };
  const open = listItems(before).filter(({ id }) => !(id in journal.points || id in journal.backups));
  const unknown = new Map<string, string>();
  await Promise.all(
    open.map(async (listed) => {
      const found = await observe(async () => store && backupOf(listed, clusterState, store, journal));
      if (found.isKnown) journal.points[listed.id] = found.value ?? null;
      else if (fateIn(before, listed) !== "kept" && !listed.item.startEmpty) unknown.set(listed.id, found.reason);
      if (found.isKnown && found.value) journal.backups[listed.id] = found.value.time;
    }),
  );
  const ids = [...unknown.keys()].sort();
  enforceGuard("recover-backups", ids[0] && `cannot choose the backups of ${ids.join(", ")}: ${unknown.get(ids[0])}`);
  return { scheduled: scheduledIn(deployedSteps(clusterState.deployed)), ...journal };
}

/**
 * Returns the newest snapshot; undefined if the restore has to explain why there is none.
 * @throws Error if none is from before `until`
 */
export async function newestSnapshot(
  stack: string,
  store: Store | undefined,
  until: string | undefined,
): Promise<StoredSnapshot | undefined> {
  if (until === undefined) return (await store?.list())?.at(-1);
  const all = (await store?.list()) ?? [];
  const found = all.findLast(({ time }) => Date.parse(time) <= Date.parse(until));
  if (found) return found;
  const oldest = all[0] ? `the oldest is from ${all[0].time}; ` : "";
  throw new Error(
    `it has no etcd snapshot from before ${until}; ${oldest}to choose another one, run ${orrery(`recover ${stack} --key <file> --etcd <snapshot>`)}`,
  );
}
