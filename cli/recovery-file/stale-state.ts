/** Refuses to deploy from a state that is older than the one in the bucket's latest recovery file. */
import { cliWithoutStack, orrery } from "../../config/command-name.ts";
import { enforceFindings, refusals } from "../../model/findings.ts";
import { isRehearsal } from "../../operations/backup/rehearsal.ts";
import type { Engine } from "../engine/engine.ts";
import { destinationOf, openRecoveryStore } from "./destination.ts";
import { type Conflict, versionOf } from "./versions.ts";

/** A command lists the files once, so that it waits only once for a bucket that does not answer. */
const listings = new WeakMap<Engine, ReturnType<typeof listFiles>>();

const refused = new WeakSet<Engine>();

async function listFiles(engine: Engine) {
  const destination = isRehearsal() ? undefined : destinationOf(engine);
  const store = destination && (await openRecoveryStore(engine, destination));
  return store && { store, files: await store.list() };
}

/** Returns undefined if the states cannot be compared: `up` can be the repair of the bucket. Saving the file reports that. */
export async function stalenessOf(engine: Engine, stack: string): Promise<Conflict | undefined> {
  if (!listings.has(engine)) listings.set(engine, listFiles(engine));
  try {
    const listed = await listings.get(engine);
    // In this order, the file of a concurrent command cannot be newer than the state.
    const state = listed && (await engine.readState(stack));
    return state && (await listed?.store.staleness(listed.files, stack, versionOf(state)));
  } catch {
    return undefined;
  }
}

export function staleText(stack: string): string {
  return (
    `the state of stack ${stack} lacks changes that the latest recovery file has, so \`up\` could undo them; nothing was changed; ` +
    `deploy from the backend that has them; or, ${removalHint(stack)}, then ${orrery("recover --state-only --key <file>")}; ` +
    `if this state is the right one, run ${orrery("backup --accept-states")}`
  );
}

/** Must run before anything writes the state, which gives it a new time. @throws Error if the state is stale */
export async function requireLatestState(engine: Engine, stack: string): Promise<void> {
  if (!(await stalenessOf(engine, stack))) return;
  refused.add(engine);
  enforceFindings("state", refusals(staleText(stack)));
}

/** Returns whether a command has refused a stale state. */
export function wasRefused(engine: Engine): boolean {
  return refused.has(engine);
}

export function removalHint(stack: string): string {
  const pulumi = cliWithoutStack("pulumi");
  return `to use the saved state, keep the output of \`${pulumi} stack export -s ${stack}\`, and run \`${pulumi} stack rm ${stack} --force --preserve-config\``;
}
