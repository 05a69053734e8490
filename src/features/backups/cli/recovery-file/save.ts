/** Saves the recovery file in the site's bucket, or in a path. */
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { NotDeployed } from "../../../../cli/backend/missing-stack.ts";
import { UsageError } from "../../../../cli/command-line/arguments.ts";
import type { Engine, EngineStack } from "../../../../cli/engine/engine.ts";
import { orrery } from "../../../../config/command-name.ts";
import { printable } from "../../../../config/printable.ts";
import { keysIn, type PublicKeys } from "../../../../config/public-keys.ts";
import { messageOf } from "../../../../model/message.ts";
import { observe } from "../../../../model/observation.ts";
import { isRehearsal } from "../../../../operations/snapshots/rehearsal.ts";
import { writeAtomically } from "../../../../util/write-atomically.ts";
import { fileTime } from "../../operations/backup.ts";
import { seal } from "./archive.ts";
import { readStates, type States, usedState, versionsOf } from "./backend-states.ts";
import { collect, lockedStacks } from "./collect.ts";
import { type Choices, choicesOf, coverageGap, uncoveredStacks } from "./coverage.ts";
import { destinationOf, openRecoveryStore, siteName } from "./destination.ts";
import { findExposures } from "./exposure.ts";
import { type Recipients, recipientsOf } from "./recipients.ts";
import { wasRefused } from "./stale-state.ts";
import { conflictHint, lastExport, missingHint, recordExport } from "./status.ts";
import { latestFile } from "./store.ts";
import { changedStacks, duringRun, hasSameResources, versionOf } from "./versions.ts";

/** The states were saved, but the file does not replace the latest one. */
export class UnrelatedStates extends Error {}

/** Runs at the end of a command that can have changed states. A failure must not hide the result of that command. */
export async function saveAfterChanges(engine: Engine): Promise<void> {
  if (isRehearsal()) return;
  await saveInBucket(engine).catch((error: unknown) => {
    process.stderr.write(`warning: ${printable(failureText(error))}\n`);
  });
  // `status` and `doctor` report a search that fails.
  const exposures = await observe(() => findExposures(engine));
  for (const { message, fix, isKnown } of exposures.isKnown ? exposures.value : []) {
    if (isKnown) process.stderr.write(`warning: ${printable(`${message}; ${fix}`)}\n`);
  }
}

export function failureText(error: unknown): string {
  if (error instanceof UnrelatedStates) return error.message;
  return `the recovery file was not saved: ${messageOf(error)}; afterwards, run ${orrery("backup")}`;
}

interface SaveOptions {
  /** Whether a file is saved although no state has changed. @default false */
  isRequested?: boolean;
  /** Whether the file becomes the latest one although its states do not continue that. @default false */
  acceptsStates?: boolean;
  /** Stack that plain Pulumi is deploying. @default none */
  running?: string;
}

/** Returns the location of the new file; undefined without a bucket for all clusters, or if there is nothing to save. */
export async function saveInBucket(
  engine: Engine,
  { isRequested, acceptsStates, running }: SaveOptions = {},
): Promise<string | undefined> {
  const isCovered = (choices: Choices): boolean => {
    const gap = coverageGap(choices);
    if (gap && isRequested) throw new Error(`${gap}; ${missingHint()}`);
    return !gap;
  };
  const destination = isCovered(choicesOf(engine)) && destinationOf(engine);
  if (!destination) return undefined;
  const store = await openRecoveryStore(engine, destination);
  // In this order, the file of a concurrent command cannot be newer than the states.
  const files = await store.list();
  const states = await readStates(engine);
  if (!isCovered(choicesOf(engine, states))) return undefined;
  const stacks = versionsOf(states);
  if (!Object.values(stacks).some(({ origin }) => origin)) return undefined;
  const publicKey = warned(recipientsOf(engine, states, destination));
  const latest = isRequested ? undefined : await observe(() => store.summaryOf(latestFile(files)));
  // A summary that cannot be read counts as outdated, so a new file is saved.
  const saved = latest?.isKnown ? latest.value : undefined;
  if (saved?.publicKey === publicKey && changedStacks(saved.stacks, stacks).length === 0) return undefined;

  const [before, readMs] = [{ ...stacks }, {} as Record<string, number>];
  for (const [name, { opened, openedMs }] of engine.changed)
    [before[name], readMs[name]] = [versionOf(await usedState(engine, name, opened)), openedMs];
  // The other stacks of a refused `up` can have changed, and a new cluster's keys are then only in this file.
  const isUnchanged = ([name, { opened }]: [string, EngineStack]) => hasSameResources(opened, states[name] ?? {});
  if (wasRefused(engine) && [...engine.changed].every(isUnchanged)) return undefined;
  const conflict = acceptsStates ? undefined : await store.conflictOrDoubt(files, before, readMs);
  const content = await collect(engine, states, running ? [running] : Object.keys(isRequested ? states : readMs));
  if (running) stacks[running] = duringRun(states[running] ?? {});
  const locked = await lockedStacks(content);
  // The mark keeps `recover` from choosing the file, and has no effect on later ones.
  const doubt = locked.length > 0 ? { reason: lockedReason(locked), isUnchecked: true as const } : undefined;
  const summary = { stacks, publicKey, conflict: conflict ?? doubt };
  const location = await store.add(files, await seal(content, publicKey), summary);
  if (doubt)
    throw new UnrelatedStates(
      `${location} does not replace the latest recovery file, because ${doubt.reason}; ${lockedHint(locked)}`,
    );
  if (conflict)
    throw new UnrelatedStates(
      `${location} does not replace the latest recovery file, because ${conflict.reason}; ${conflictHint()}`,
    );
  await store.expire(files, summary, destination);
  return location;
}

/**
 * Writes a new file, and returns its path.
 * @param path of the file, or of a folder for it
 * @param given public key. @default that of the site, or of the last call
 */
export async function saveInPath(engine: Engine, path: string, given?: string): Promise<string> {
  const states = await readStates(engine);
  const publicKey = given ?? defaultKey(engine, states);
  if (!publicKey) throw new UsageError("--to requires --public-key, because the site has no setting backup");
  const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory();
  const file = isFolder ? join(path, `${siteName(engine)}-${fileTime()}.tar.age`) : path;
  if (existsSync(file)) throw new UsageError(`--to ${file} already exists; name a new file, or a folder`);
  const content = await collect(engine, states, Object.keys(states));
  if (Object.keys(content.stacks).length === 0) throw new NotDeployed("no stack is deployed");
  writeAtomically(file, Buffer.from(await seal(content, publicKey)), 0o600);
  const locked = await lockedStacks(content);
  if (locked.length > 0)
    throw new Error(`${file} is incomplete, because ${lockedReason(locked)}; ${lockedHint(locked)}`);
  recordExport(engine.folders, { stacks: versionsOf(states), publicKey, location: file, time: content.time });
  return file;
}

function lockedReason(stacks: readonly string[]): string {
  return `its passphrase does not open ${stacks.length > 1 ? "the stacks" : "the stack"} ${stacks.join(", ")}`;
}

function lockedHint(stacks: readonly string[]): string {
  const stack = stacks.length > 1 ? "<stack>" : stacks[0];
  const change = `${orrery("exec")} pulumi stack change-secrets-provider passphrase --stack ${stack}`;
  return `give all stacks the same passphrase: with the other one in PULUMI_CONFIG_PASSPHRASE, run ${change}, then save a new file`;
}

/** Skips a key that only some clusters have. The last call can have used one without being asked to. */
function defaultKey(engine: Engine, states: States): string | undefined {
  const choices = choicesOf(engine, states);
  const ofClusters = choices.own.flatMap(({ bucket }) => keysIn(bucket?.publicKey));
  const isPartial = (keys: PublicKeys): boolean =>
    keysIn(keys).some((key) => ofClusters.includes(key)) && uncoveredStacks(choices, keys).length > 0;
  const found = [destinationOf(engine), lastExport(engine.folders)].find((each) => each && !isPartial(each.publicKey));
  return found && warned(recipientsOf(engine, states, found));
}

function warned({ publicKey, warning }: Recipients): string {
  if (warning) process.stderr.write(`warning: ${printable(warning)}\n`);
  return publicKey;
}
