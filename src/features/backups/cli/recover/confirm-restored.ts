/** Asks the clusters which data has come back. An `up` that succeeds does not show that: other tools can create an item first. */

import { withStoredCluster } from "../../../../cli/context/with-cluster.ts";
import { orrery } from "../../../../config/command-name.ts";
import { requireCredential } from "../../../../model/credentials.ts";
import { observe } from "../../../../model/observation.ts";
import { type ItemObservation, isSameObject, observationsOf } from "../../operations/data/after-loss.ts";
import { noSnapshot } from "../commands.ts";
import { recovering } from "../recovering.ts";
import type { DataReport } from "../recovery-file/records.ts";
import { itemWith, restoreCommand } from "./losses.ts";
import type { Session } from "./session.ts";

type ItemResult = ItemObservation | { state: "unknown"; reason: string };

export interface Confirmed extends Required<Pick<DataReport, "restored" | "kept" | "missing">> {
  /** Whether all that had a backup has come back. */
  isComplete: boolean;
}

export async function confirmRestored(session: Session, stack: string, planned: DataReport): Promise<Confirmed> {
  const doubted = planned.missing.filter(({ isFailure, isUnlisted }) => isFailure || isUnlisted);
  const ids = [...planned.restored, ...(planned.kept ?? []), ...doubted].map(({ item }) => item);
  const report = compare(stack, planned, await observeItems(session, stack, ids));
  if (planned.etcd && planned.etcd !== noSnapshot)
    for (const each of recovering()) report.missing.unshift(...((await each.missing?.(session, stack)) ?? []));
  return { ...report, isComplete: !report.missing.some(({ isFailure }) => isFailure) };
}

/** Corrects a planned report by what the clusters have. */
export function compare(
  stack: string,
  planned: DataReport,
  seen: ReadonlyMap<string, ItemResult>,
): Omit<Confirmed, "isComplete"> {
  const { identities = {} } = planned;
  const observations = new Map(seen);
  // A lost object can have the mark of an earlier restore.
  for (const [id, observation] of seen)
    if ("identity" in observation && isSameObject(observation.identity, identities[id]))
      observations.set(id, { state: "unrestored" });
  const { restored, kept, missing }: Omit<Confirmed, "isComplete"> = { restored: [], kept: [], missing: [] };
  const fail = (item: string, reason: string): void => void missing.unshift({ item, reason, isFailure: true });
  for (const entry of [...planned.restored, ...(planned.kept ?? [])]) {
    const { item } = entry;
    const [observation = { state: "absent" }, listed] = [observations.get(item), itemWith(item)];
    if (observation.state === "unknown") fail(item, observation.reason);
    else if (observation.state === "absent")
      fail(item, `it was not restored, and does not exist; run ${orrery(`up ${stack}`)}`);
    else if (!("time" in entry) || observation.state === "kept") kept.push({ item });
    else if (observation.state === "restored") restored.push({ item, time: String(entry.time) });
    else {
      const hint = listed ? `; to replace its data, run ${restoreCommand(stack, listed, String(entry.time))}` : "";
      fail(item, `it was not restored, because it existed already${hint}`);
    }
  }
  for (const { isUnlisted, ...entry } of planned.missing) {
    const { state } = observations.get(entry.item) ?? {};
    // The user has restored it since.
    if (state === "restored" && (isUnlisted || planned.etcd === noSnapshot || entry.item in identities))
      kept.push({ item: entry.item });
    else missing.push(isUnlisted && state === "unrestored" ? { ...entry, isFailure: true } : entry);
  }
  return { restored, kept, missing };
}

async function observeItems(
  { request, terminal }: Session,
  stack: string,
  ids: string[],
): Promise<Map<string, ItemResult>> {
  const observations = new Map<string, ItemResult>();
  const all = ids.flatMap((id) => itemWith(id) ?? []);
  for (const [name, items] of Map.groupBy(all, ({ downstream }) => downstream)) {
    const seen = await observe(() =>
      withStoredCluster(name ? `${stack}/${name}` : stack, request, terminal, async (found) =>
        observationsOf(
          items.map(({ item }) => item),
          requireCredential(await found.kubeconfig(), "kubeconfig"),
        ),
      ),
    );
    const reason = seen.isKnown
      ? `its cluster does not exist yet; when it does, run ${orrery(`up ${stack}`)}`
      : `cannot check whether it was restored: ${seen.reason}`;
    const found = (seen.isKnown && seen.value) || [];
    for (const [index, { id }] of items.entries()) observations.set(id, found[index] ?? { state: "unknown", reason });
  }
  return observations;
}
