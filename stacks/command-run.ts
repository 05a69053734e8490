import { AsyncLocalStorage } from "node:async_hooks";
import type { ProgramOptions } from "./options.ts";

/**
 * Passes the options of the command `orrery` through a project's `index.ts` to Orrery's program. `cli/engine/entry.ts`
 * sets it. It is empty under the Pulumi CLI.
 */
export const commandRun = new AsyncLocalStorage<{ options: ProgramOptions; isStarted: boolean }>();
