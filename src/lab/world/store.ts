import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isRunning } from "../../util/is-running.ts";
import { writeAtomically } from "../../util/write-atomically.ts";
import { migrate } from "./migrate.compat.ts";
import type { WorldState } from "./state.ts";

export type Store = ReturnType<typeof openStore>;

/** Delay after the last change before the state is saved, and maximum delay, in milliseconds. */
const quietMs = 200;
const longestMs = 1000;

/**
 * Opens the state in a folder, or creates it: a JSON file that only one process can use at a time.
 * @throws Error that names the process if another one uses the folder
 */
export function openStore(folder: string) {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  chmodSync(folder, 0o700);
  const release = lock(join(folder, "world.lock"), folder);
  const file = join(folder, "world.json");
  let loaded: WorldState | undefined;
  try {
    loaded = load(file);
  } catch (error) {
    release();
    throw error;
  }
  // Users delete the world to rehearse a loss. Time continues, so that later backups are newer than those in the bucket.
  const clockFile = join(folder, "clock");
  const lastMs = existsSync(clockFile) ? Number(readFileSync(clockFile, "utf8")) : 0;
  const state = loaded ?? { ...emptyWorld(), nowMs: lastMs || 0 };
  let timer: NodeJS.Timeout | undefined;
  let unsavedSince: number | undefined;
  let costMs = 0;
  let closed = false;

  const save = (): void => {
    clearTimeout(timer);
    if (unsavedSince === undefined) return;
    unsavedSince = undefined;
    const startedAt = performance.now();
    writeAtomically(file, JSON.stringify(state), 0o600, { fsync: false });
    costMs = performance.now() - startedAt;
  };
  const changed = (): void => {
    if (closed) return;
    const now = performance.now();
    unsavedSince ??= now;
    // Increases the delay for large states, so that saving takes only a small share of the time.
    const latest = unsavedSince + Math.max(longestMs, 20 * costMs);
    clearTimeout(timer);
    timer = setTimeout(save, Math.max(0, Math.min(quietMs, latest - now)));
    timer.unref();
  };
  const close = (): void => {
    if (closed) return;
    // Counters and the time change without a call of `changed`.
    changed();
    closed = true;
    process.removeListener("exit", close);
    save();
    writeAtomically(clockFile, String(state.nowMs), 0o600, { fsync: false });
    release();
  };
  process.once("exit", close);
  if (!loaded) changed();
  return { state, changed, close };
}

export function emptyWorld(): WorldState {
  return { version: 1, nowMs: 0, events: [], counters: {}, records: [], parts: {} };
}

function load(file: string): WorldState | undefined {
  if (!existsSync(file)) return undefined;
  let state: WorldState;
  try {
    state = JSON.parse(readFileSync(file, "utf8")) as WorldState;
  } catch {
    throw new Error(`${file} is not a state file of the lab; delete it to start with an empty lab`);
  }
  if (state.version !== 1) {
    throw new Error(
      `${file} has version ${state.version}, but this lab requires version 1; delete it to start with an empty lab`,
    );
  }
  migrate(state);
  return state;
}

/** Creates the lock file, or takes it over if its process has ended. */
function lock(file: string, folder: string): () => void {
  for (let attempt = 0; ; attempt += 1) {
    try {
      writeFileSync(file, String(process.pid), { flag: "wx", mode: 0o600 });
      return () => rmSync(file, { force: true });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST" || attempt > 3) throw error;
    }
    const owner = Number(readOwner(file));
    if (owner > 0 && isRunning(owner)) {
      const whose = owner === process.pid ? "this process" : `process ${owner}`;
      throw new Error(`the lab in ${folder} is open in ${whose}; close it, or use another folder`);
    }
    rmSync(file, { force: true });
  }
}

/** The owner can delete the file at any time. */
function readOwner(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}
