/**
 * Decides how a database archives its WAL, and what happens if that fails. Pure functions.
 * A failing archiver fills the volume, because PostgreSQL keeps each WAL file until it is archived. Turning it off breaks
 * the chain of WAL files in the bucket, which a restore needs.
 */
import type { ArchiveFailure } from "./archive-check.ts";
import type { Archiver } from "./archiver.ts";

/** How a database archives before this run changes it. */
export interface Archiving {
  /** The archiver in its spec. @default it does not archive */
  current?: Archiver;
  /** The archiver of its schedule, which has passed the test in an earlier run. @default it has no schedule */
  scheduled?: Archiver;
  /** True if its schedule is for another bucket than that of this run. */
  isMoved: boolean;
  /** True if its folder in the bucket of this run has WAL files. */
  hasWal: boolean;
  /** True if its last attempt to archive has failed, or if the operator has stopped managing it. */
  isFailing: boolean;
  instances: number;
  readyInstances: number;
}

export interface ScheduleProblem {
  text: string;
  /** True if the settings of this run do not work, and false if the database has not lost anything by them. */
  isNew: boolean;
}

/** How the database gets the archiver of this run. */
interface Change {
  archiver: Archiver;
  /** True if the earlier settings work, so that they must be saved first. */
  canUndo: boolean;
  /** True if pods can wait for the sidecar of a plugin that the database no longer uses. */
  replacesPendingPods: boolean;
  /** Why the archiver is not tested. @default it is */
  untested?: ScheduleProblem;
}

/** The step after a failed test of the archiver. */
interface Fallback {
  action: "undo" | "turn-off" | "keep-trying" | "use-built-in";
  /** For the end of the message. */
  consequence: string;
  /** See {@link ScheduleProblem.isNew}. */
  isNew: boolean;
}

/** Returns whether the move to the plugin must wait. The operator restarts no pod while another one is down. */
export function staysBuiltIn({ scheduled, current, readyInstances, instances }: Archiving): boolean {
  return scheduled === "barmanObjectStore" && current === scheduled && readyInstances < instances;
}

export function decideChange(seen: Archiving, archiver: Archiver): Change {
  const { current, scheduled, isMoved } = seen;
  const isWorking = (seen.hasWal || isMoved) && scheduled === current && !seen.isFailing;
  // A failed move to the plugin needs no saved settings: it falls back to the built-in Barman.
  const isChanged = isMoved || (scheduled === "plugin" && archiver !== scheduled);
  // Its nodes can be lost, and a recovery must not wait for it.
  const isDown = scheduled === archiver && seen.readyInstances === 0;
  return {
    archiver,
    canUndo: isWorking && isChanged,
    replacesPendingPods: current === "plugin" && archiver !== "plugin",
    ...(isDown && { untested: { text: "is not ready, so its archiving was not tested", isNew: false } }),
  };
}

/** Turns archiving off, unless the earlier settings have worked, or the bucket has a chain of WAL files to continue. */
export function decideFallback(
  { scheduled, isMoved, hasWal, readyInstances }: Archiving,
  { archiver, canUndo }: Change,
  cause: ArchiveFailure["cause"],
): Fallback {
  // The failed step also keeps `up` from removing the plugin.
  if (canUndo) return { action: "undo", consequence: "it keeps its earlier settings", isNew: true };
  // The plugin can be gone, so only the built-in Barman is there to return to.
  const hasTestedArchiver = scheduled === archiver || scheduled === "barmanObjectStore";
  if (!hasTestedArchiver || !hasWal) {
    const hasNeverStarted = cause === "start" && readyInstances === 0;
    const isNew = !hasNeverStarted && (!hasTestedArchiver || isMoved);
    return { action: "turn-off", consequence: "archiving is off, so that it cannot fill the volume", isNew };
  }
  return scheduled === archiver
    ? { action: "keep-trying", consequence: "its volume fills until this is fixed", isNew: isMoved }
    : { action: "use-built-in", consequence: "it keeps the built-in Barman", isNew: isMoved };
}
