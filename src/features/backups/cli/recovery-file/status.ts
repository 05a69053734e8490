/** Reports whether the recovery file has the current states. It needs no private key. */

import { join } from "node:path";
import { z } from "zod";
import type { Engine } from "../../../../cli/engine/engine.ts";
import type { Folders } from "../../../../cli/project/folders.ts";
import { orrery } from "../../../../config/command-name.ts";
import { messageOf } from "../../../../model/message.ts";
import type { RecoveryStatus } from "../../../../model/reported-status.ts";
import { isRehearsal, rehearsalText } from "../../../../operations/snapshots/rehearsal.ts";
import { readStates, versionsOf } from "./backend-states.ts";
import { choicesOf, coverageGap } from "./coverage.ts";
import { type Destination, destinationOf, openRecoveryStore } from "./destination.ts";
import { findExposures } from "./exposure.ts";
import { recipientsOf } from "./recipients.ts";
import { parseJson, textIfAny, writePrivate } from "./records.ts";
import { latestFile, summarySchema } from "./store.ts";
import { beforeClosing, changedStacks, type Versions } from "./versions.ts";

/** The last file that `backup --to` has written on this machine. */
const exportSchema = summarySchema.extend({ location: z.string(), time: z.string() });
type Export = z.infer<typeof exportSchema>;

export function lastExport({ root }: Folders): Export | undefined {
  return parseJson(exportSchema, textIfAny(join(root, "recovery-file.json")));
}

export function recordExport({ root }: Folders, record: Export): void {
  writePrivate(join(root, "recovery-file.json"), JSON.stringify(record));
}

export function conflictHint(): string {
  return (
    `if the states in the backend are right, for example because a recovered copy of the site has saved its own, run ${orrery("backup --accept-states")}; ` +
    `to get the saved states back, run ${orrery("recover --key <file>")}`
  );
}

export function missingHint(): string {
  return `set backup in orrery:shared, or run ${orrery("backup --to <path> --public-key <key>")}`;
}

/** For a site with a deployed stack. */
export async function recoveryStatus(engine: Engine): Promise<RecoveryStatus> {
  if (isRehearsal())
    return { state: "unknown", problem: { message: rehearsalText, fix: "destroy its stacks, then delete this clone" } };
  try {
    const exposures = await findExposures(engine);
    return { ...(await statusOfLatest(engine)), ...(exposures.length > 0 && { exposures }) };
  } catch (error) {
    const message = `cannot check the recovery file: ${messageOf(error)}`;
    return { state: "unknown", problem: { message, fix: `fix the cause, then run ${orrery("backup")}` } };
  }
}

async function statusOfLatest(engine: Engine): Promise<RecoveryStatus> {
  const { site, own } = choicesOf(engine);
  const usesClusterBucket = !site && own.some(({ bucket }) => bucket);
  const gap = usesClusterBucket ? coverageGap(choicesOf(engine, await readStates(engine))) : undefined;
  const destination = gap ? undefined : destinationOf(engine);
  return destination ? statusInBucket(engine, destination) : statusOfExport(engine, gap);
}

async function statusInBucket(engine: Engine, destination: Destination): Promise<RecoveryStatus> {
  const fix = `run ${orrery("backup")}`;
  const store = await openRecoveryStore(engine, destination);
  const files = await store.list();
  const latest = latestFile(files);
  if (!latest)
    return { state: "missing", problem: { message: `the recovery file is missing in ${store.location}`, fix } };
  const found = { location: store.location + latest.name, time: new Date(latest.timeMs).toISOString() };
  const states = await readStates(engine);
  const own = versionsOf(states);
  const [conflict, saved] = await Promise.all([store.conflictWith(files, own), store.summaryOf(latest)]);
  if (conflict) {
    const message = `the recovery file does not match the backend: ${conflict.reason}`;
    return { state: "unrelated", ...found, problem: { message, fix: conflictHint() } };
  }
  if (saved?.publicKey === recipientsOf(engine, states, destination).publicKey) {
    const compared = Object.entries(states).map(([name, state]) => [name, beforeClosing(state, saved.stacks[name])]);
    return compare({ ...saved, ...found }, versionsOf(Object.fromEntries(compared)), fix);
  }
  return {
    state: "outdated",
    ...found,
    problem: { message: "the recovery file is outdated: publicKey has changed", fix },
  };
}

async function statusOfExport(engine: Engine, gap?: string): Promise<RecoveryStatus> {
  const saved = lastExport(engine.folders);
  if (saved) return compare(saved, versionsOf(await readStates(engine)), `run ${orrery("backup --to <path>")}`);
  return { state: "missing", problem: { message: gap ?? "the recovery file is missing", fix: missingHint() } };
}

function compare({ stacks, location, time }: Export, own: Versions, fix: string): RecoveryStatus {
  const changed = changedStacks(stacks, own);
  if (changed.length === 0) return { state: "current", location, time };
  const message = `the recovery file is outdated: it lacks the last changes of ${changed.join(", ")}`;
  return { state: "outdated", location, time, problem: { message, fix } };
}
