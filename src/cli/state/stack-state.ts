/**
 * Reads and changes the state of a stack. Nothing else in Orrery writes one. The CLI only locks a stack during the import
 * itself, and would overwrite what another run has stored since the export, so every change first checks for other runs.
 */

import { isDeepStrictEqual } from "node:util";
import { bestEffort } from "../../model/observation.ts";
import { type ExportedState, hasPendingOperations, resourcesOf } from "./format.ts";

/** Access to the state of one stack. */
export interface StateStore {
  readonly name: string;
  export(options: ReadOptions): Promise<ExportedState>;
  /** Encrypts secrets that are in plain text, and discards pending operations. */
  import(state: ExportedState): Promise<void>;
  isLocked(): Promise<boolean>;
}

export interface ReadOptions {
  /** Whether secrets are in plain text. They only pass through pipes. @default false */
  showSecrets?: boolean;
}

/** A temporary state that is imported so that a refresh can look up some of its resources. */
interface Search {
  state: ExportedState;
  /** Resources to read. */
  urns: string[];
  refresh: (urns: string[]) => Promise<void>;
  /** Is stored if the refresh fails. */
  fallback: ExportedState;
}

export class StackState {
  private readonly store: StateStore;

  constructor(store: StateStore) {
    this.store = store;
  }

  read(options: ReadOptions = {}): Promise<ExportedState> {
    return this.store.export(options);
  }

  /**
   * Changes the current state, and returns the result.
   * @throws Error if another run is active, or has left pending operations, which would be lost
   */
  edit(change: (current: ExportedState) => ExportedState, options: ReadOptions = {}): Promise<ExportedState> {
    return this.write(options, (current) => {
      if (hasPendingOperations(current)) throw this.conflict();
      return change(current);
    });
  }

  /**
   * Stores a state that was computed from an earlier one, including its pending operations.
   * @param seen with encrypted secrets
   * @throws Error if another run is active, or the state is no longer `seen`
   */
  async replace(seen: ExportedState, next: ExportedState): Promise<void> {
    await this.write({}, (current) => {
      if (!isDeepStrictEqual(current, seen)) throw this.conflict();
      return next;
    });
  }

  /**
   * Replaces the state, refreshes some of its resources, and returns the result.
   * @throws Error as {@link replace} does, and if other resources have changed in the meantime
   */
  async search(seen: ExportedState, { state, urns, refresh, fallback }: Search): Promise<ExportedState> {
    const checked = (current: ExportedState) => {
      if (!isDeepStrictEqual(versionsIn(current, urns), versionsIn(state, urns))) throw this.conflict();
      return current;
    };
    await this.replace(seen, state);
    try {
      // Without targets, the engine would refresh all resources.
      if (urns.length > 0) await refresh(urns);
    } catch (error) {
      checked(await this.read());
      // A killed engine keeps its lock, so that nothing can be stored. The next run then repeats the search.
      await bestEffort(this.write({}, (current) => checked(current) && fallback));
      throw error;
    }
    const found = checked(await this.read());
    if (hasPendingOperations(found)) throw this.conflict();
    return found;
  }

  /** Returns the error for a state that another run has changed. */
  conflict(): Error {
    return new Error(`another run has changed stack ${this.store.name}; wait for it`);
  }

  private async write(options: ReadOptions, change: (current: ExportedState) => ExportedState) {
    // A run that is active now could finish between the export and the import.
    if (await this.store.isLocked()) throw this.conflict();
    const next = change(await this.read(options));
    await this.store.import(next);
    return next;
  }
}

/** Identifies the resources other than the given ones. Their values cannot: each operation can encrypt secrets again. */
function versionsIn(state: ExportedState, except: string[]): string[] {
  return resourcesOf(state)
    .filter(({ urn }) => !except.includes(urn))
    .map(({ urn, id = "", modified = "" }) => `${urn} ${id} ${modified}`)
    .sort();
}
