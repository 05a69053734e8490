import { AsyncLocalStorage } from "node:async_hooks";
import type { ProgramOptions } from "./options.ts";

/** The name and arguments of a `new Cluster` call. Both are absent for a call of `program`. */
export interface ClusterCall {
  name?: string;
  args?: object;
}

export interface CommandRun {
  /** Folder of the site. `options` can point to a copy of it. */
  project: string;
  options: ProgramOptions;
  isStarted: boolean;
  /** Whether the program has created a `Cluster`, and so needs to return no outputs. @default false */
  hasCluster?: boolean;
  /** Ends the program, because the command only wants to know its cluster. @default the program continues */
  stopAt?: (call: ClusterCall) => never;
}

/**
 * Passes the options of the command `orrery` through a project's `index.ts` to Orrery's program.
 * `src/cli/engine/entry.ts` sets it. It is empty under the Pulumi CLI.
 */
export const commandRun = new AsyncLocalStorage<CommandRun>();
