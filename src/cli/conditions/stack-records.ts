import { featureParts } from "../../features.ts";
import type { Engine, EngineStack } from "../engine/engine.ts";

/** Hooks for the records that a feature keeps outside of the Pulumi states, such as a backup copy of a state. */
export interface StackRecords {
  /** Returns the restore of a cluster that can continue, from the folder with its credentials. */
  unfinishedRestore?(files: string): { startedAt: string; snapshot?: string } | undefined;
  /** Throws before a deployment if the copy has changes that the state lacks. */
  requireLatestState?(stack: EngineStack): Promise<void>;
  /** Throws a `RefusedError` if the copy has a later deployment of the same stack. */
  requireSavedSerial?(stack: EngineStack): Promise<void>;
  /** Updates the copy at the end of a command that can have changed a state, also after a failure. */
  save?(engine: Engine): Promise<void>;
}

export function stackRecords(): readonly StackRecords[] {
  return featureParts("context");
}

/** @throws Error if a copy of the state has changes that the state lacks */
export async function requireLatestState(stack: EngineStack): Promise<void> {
  for (const records of stackRecords()) await records.requireLatestState?.(stack);
}

/** @throws RefusedError if a copy of the state has a later deployment of the same stack */
export async function requireSavedSerial(stack: EngineStack): Promise<void> {
  for (const records of stackRecords()) await records.requireSavedSerial?.(stack);
}
