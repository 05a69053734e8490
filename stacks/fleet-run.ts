import { AsyncLocalStorage } from "node:async_hooks";
import type { ProgramOptions } from "./options.ts";

/** Passes the options of the fleet program through a project's `index.ts` to Orrery's program. */
export const fleetRun = new AsyncLocalStorage<{ options: ProgramOptions; isStarted: boolean }>();
