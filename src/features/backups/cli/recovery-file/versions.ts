/** Compares states without their secrets. */

import { z } from "zod";
import { type ExportedState, resourcesOf } from "../../../../cli/state/format.ts";
import { serialOf } from "../../../../cli/state/serial.ts";
import { types } from "../../../../model/resource-types.ts";
import { sha256 } from "../../../../util/checksums.ts";

export const versionSchema = z.object({
  /** Time of the stack's first `up`. A stack that is deployed again from nothing gets another one. Absent if it is empty. */
  origin: z.string().optional(),
  /** Time of the last operation or rotation, which an import keeps. */
  timeMs: z.number(),
  /** Absent if it is unknown, and in the summaries of version 2.0 or earlier. */
  serial: z.number().optional(),
  digest: z.string(),
  /** Set if a run has saved its own state: until when the engine can write that state again, with a later time. */
  endsByMs: z.number().optional(),
});
export type Version = z.infer<typeof versionSchema>;

/** By stack name. */
export type Versions = Record<string, Version>;

export const conflictSchema = z.object({
  reason: z.string(),
  staleStack: z.string().optional(),
  /** True if the states could not be compared, because a summary was not readable. */
  isUnchecked: z.boolean().optional(),
});
export type Conflict = z.infer<typeof conflictSchema>;

/** Time in which the engine ends after its last step. */
const closingMs = 60_000;

export function versionOf(state: ExportedState): Version {
  const resources = resourcesOf(state);
  const { time = "" } = (state.deployment?.manifest ?? {}) as { time?: string };
  const created = resources.find(({ type }) => type === types.stack)?.created;
  const timeMs = Math.max(0, Date.parse(time) || 0);
  // An import encrypts the values again.
  const entries = resources.map(({ urn, id, modified }) => `${urn} ${id} ${modified}`).sort();
  return {
    ...(resources.length > 0 && { origin: String(created ?? "imported") }),
    timeMs,
    serial: serialOf(state),
    digest: sha256(JSON.stringify([timeMs, state.deployment?.secrets_providers, entries])),
  };
}

/** Returns whether two states only differ in their time, as after an `up` without changes. */
export function hasSameResources(one: ExportedState, other: ExportedState): boolean {
  return versionOf(withTime(one, 0)).digest === versionOf(withTime(other, 0)).digest;
}

/** Returns the version of a state whose run has not ended yet. */
export function duringRun(state: ExportedState): Version {
  return { ...versionOf(state), endsByMs: Date.now() + closingMs };
}

/** Returns the state without the time that the engine gave it when it ended the run that had saved it. */
export function beforeClosing(state: ExportedState, saved: Version | undefined): ExportedState {
  const { timeMs } = versionOf(state);
  return saved?.endsByMs && saved.timeMs < timeMs && timeMs <= saved.endsByMs ? withTime(state, saved.timeMs) : state;
}

/** Dates an edited state, so that copies from before the edit count as older. */
export function dated(state: ExportedState): ExportedState {
  return withTime(state, Math.max(Date.now(), versionOf(state).timeMs + 1));
}

function withTime(state: ExportedState, timeMs: number): ExportedState {
  const time = new Date(timeMs).toISOString();
  return {
    ...state,
    deployment: { ...state.deployment, manifest: { ...(state.deployment?.manifest as object), time } },
  };
}

/** Returns the stacks whose states differ. An empty state equals none. */
export function changedStacks(saved: Versions, current: Versions): string[] {
  const digestIn = (versions: Versions, name: string) => versions[name]?.origin && versions[name].digest;
  return Object.keys({ ...saved, ...current }).filter((name) => digestIn(saved, name) !== digestIn(current, name));
}

/**
 * Returns why states do not continue the saved ones; undefined if they do.
 * @param readMs when each state was read. Another command can have saved a later version since. @default now
 */
export function conflictOf(saved: Versions, own: Versions, readMs: Record<string, number> = {}): Conflict | undefined {
  for (const [name, version] of Object.entries(saved)) {
    const { origin, timeMs, digest } = version;
    const state = own[name];
    const isConcurrent = timeMs >= (readMs[name] ?? Number.POSITIVE_INFINITY) && timeMs <= Date.now();
    if (!origin || isConcurrent || state?.digest === digest) continue;
    if (!state?.origin && !isDestroyed(state, timeMs)) return { reason: `the backend has no state of stack ${name}` };
    if (state?.origin && state.origin !== origin)
      return { reason: `the state of stack ${name} is from another deployment` };
    if (state?.origin && compareAge(state, version) < 0)
      return { reason: `the state of stack ${name} comes from an older one than the saved state`, staleStack: name };
  }
  return undefined;
}

/** Returns a negative number if the first state is older. The time only decides if neither has deployed since the other. */
export function compareAge(one: Version, other: Version): number {
  const ofSerials = one.serial === undefined || other.serial === undefined ? 0 : one.serial - other.serial;
  return ofSerials || one.timeMs - other.timeMs;
}

/** Returns whether a stack was destroyed after a time. */
export function isDestroyed(state: Version | undefined, afterMs: number): boolean {
  return state !== undefined && !state.origin && state.timeMs > afterMs;
}
