/** Saves the recovery file for a program that plain Pulumi runs. */

import { Engine } from "../../../../cli/engine/engine.ts";
import { copyStackFiles } from "../../../../cli/engine/work-copy.ts";
import { foldersOf, projectFolder } from "../../../../cli/project/folders.ts";
import { usableFiles } from "../../../../cli/project/usable-files.ts";
import { storedIn } from "../../../../cli/state/format.ts";
import { messageOf } from "../../../../model/message.ts";
import { BucketError } from "../../../../operations/snapshots/bucket.ts";
import type { SaveResult } from "../../operations/recovery-file.ts";
import { backendName } from "./backend-states.ts";
import { failureText, saveInBucket, UnrelatedStates } from "./save.ts";
import { ageOf, staleText } from "./stale-state.ts";

/** @param lab whether the environment is that of an open lab */
export async function saveDuringRun(project: string, lab: boolean, stack: string): Promise<SaveResult> {
  let isUncompared = false;
  try {
    const folders = foldersOf(projectFolder({ folder: project }), lab);
    // In the lab, the run itself uses the copies.
    if (!lab) copyStackFiles(folders, false, project, usableFiles(folders).skipped);
    const engine = new Engine(folders, { lab: lab ? { env: {}, secretsProvider: "" } : undefined });
    const state = await engine.readState(stack);
    if (!state) return { obstacle: `the backend ${backendName(engine)} has no stack ${stack}` };
    const age = await ageOf(engine, stack);
    if (age === "older") return { refusal: staleText(stack) };
    isUncompared = age === "unknown";
    // Until a destroy has ended, its state looks like a lost one.
    if (!storedIn(state).isEmpty) await saveInBucket(engine, { running: stack });
    return { isUncompared };
  } catch (error) {
    const isOfBucket = error instanceof BucketError || error instanceof UnrelatedStates;
    return isOfBucket ? { warning: failureText(error), isUncompared } : { obstacle: messageOf(error) };
  }
}
