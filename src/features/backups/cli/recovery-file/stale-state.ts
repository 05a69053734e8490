/** Refuses to deploy from a state that is older than the one in the bucket's latest recovery file. */

import type { Engine, EngineStack } from "../../../../cli/engine/engine.ts";
import { cliWithoutStack, orrery } from "../../../../config/command-name.ts";
import { enforceFindings, refusals } from "../../../../model/findings.ts";
import { type Observation, observe } from "../../../../model/observation.ts";
import { isRehearsal } from "../../../../operations/snapshots/rehearsal.ts";
import { destinationOf, openRecoveryStore } from "./destination.ts";
import { latestFile } from "./store.ts";
import { conflictOf, type Version, type Versions, versionOf } from "./versions.ts";

/** A command reads them once, so that it waits only once for a bucket that does not answer. */
const savedVersions = new WeakMap<Engine, Promise<Versions>>();

const refused = new WeakSet<Engine>();

async function readVersions(engine: Engine): Promise<Versions> {
  const destination = isRehearsal() ? undefined : destinationOf(engine);
  const store = destination && (await openRecoveryStore(engine, destination));
  return (await store?.summaryOf(latestFile(await store.list())))?.stacks ?? {};
}

function savedVersionsOf(engine: Engine): Promise<Versions> {
  const versions = savedVersions.get(engine) ?? readVersions(engine);
  savedVersions.set(engine, versions);
  return versions;
}

/** The value is undefined if the bucket has no state of the stack. */
export function savedVersionOf(engine: Engine, stack: string): Promise<Observation<Version | undefined>> {
  return observe(async () => (await savedVersionsOf(engine))[stack]);
}

/** An `unknown` age does not stop `up`, which can be the repair of the bucket. Saving the file reports the cause. */
export async function ageOf(engine: Engine, stack: string): Promise<"older" | "current" | "unknown"> {
  const isOlder = await observe(async () => {
    const saved = (await savedVersionsOf(engine))[stack];
    // In this order, the file of a concurrent command cannot be newer than the state.
    const state = saved && (await engine.readState(stack));
    return saved && state && conflictOf({ [stack]: saved }, { [stack]: versionOf(state) })?.staleStack;
  });
  if (!isOlder.isKnown) return "unknown";
  return isOlder.value ? "older" : "current";
}

export function staleText(stack: string): string {
  return (
    `the state of stack ${stack} lacks changes that the latest recovery file has, so \`up\` could undo them; nothing was changed; ` +
    `deploy from the backend that has them, or get them with ${orrery("recover --state-only --key <file>")}; ` +
    `if this state is the right one, run ${orrery("backup --accept-states")}`
  );
}

/** @throws Error if the state is older */
export async function requireLatestState({ engine, name, caller }: EngineStack): Promise<void> {
  const age = await ageOf(engine, name);
  caller.isUncompared = age === "unknown";
  if (age !== "older") return;
  refused.add(engine);
  enforceFindings("state", refusals(staleText(name)));
}

/** Returns whether a command has refused a stale state. */
export function wasRefused(engine: Engine): boolean {
  return refused.has(engine);
}

export function removalHint(stack: string): string {
  const pulumi = cliWithoutStack("pulumi");
  return `to use the saved state, keep the output of \`${pulumi} stack export -s ${stack}\`, and run \`${pulumi} stack rm ${stack} --force --preserve-config\``;
}
