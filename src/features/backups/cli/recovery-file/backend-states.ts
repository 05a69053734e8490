/** Reads all states of a site. */

import { backendUrl, shownUrl } from "../../../../cli/backend/login.ts";
import type { HistoryEntry } from "../../../../cli/backend/state-folder.ts";
import type { Engine } from "../../../../cli/engine/engine.ts";
import { mapStacks } from "../../../../cli/engine/map-stacks.ts";
import type { ExportedState } from "../../../../cli/state/format.ts";
import { storedIn } from "../../../../cli/state/format.ts";
import { type Versions, versionOf } from "./versions.ts";

/** By stack name, with encrypted secrets. */
export type States = Record<string, ExportedState>;

/** @param wanted @default all stacks in the backend, including those without a stack file */
export async function readStates(engine: Engine, wanted?: string[]): Promise<States> {
  const names = wanted ?? (await engine.stackNames());
  return mapStacks(names, async (name) => usedState(engine, name, await engine.readState(name)));
}

/** Returns no state for a stack that was only created. Only its history distinguishes it from a destroyed one. */
export async function usedState(engine: Engine, stack: string, state: ExportedState = {}): Promise<ExportedState> {
  if (!state.deployment || !storedIn(state).isEmpty) return state;
  const history: HistoryEntry[] | null = JSON.parse(await engine.run(stack, ["stack", "history", "--json"]));
  return history?.some(({ kind }) => kind === "destroy") ? state : {};
}

export function versionsOf(states: States): Versions {
  return Object.fromEntries(Object.entries(states).map(([name, state]) => [name, versionOf(state)]));
}

/** Returns the URL of the backend without credentials and parameters. */
export function backendName({ folders }: Engine): string {
  return shownUrl(backendUrl(folders.work));
}
