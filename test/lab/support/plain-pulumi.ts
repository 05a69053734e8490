import { readStackFiles } from "../../../config/load.ts";
import { Engine, type EngineStack, type OperationOptions } from "../../../fleet/engine/engine.ts";
import { copyStackFiles } from "../../../fleet/engine/work-copy.ts";
import { openLabSession } from "../../../fleet/lab/session.ts";
import { type Change, Tracker } from "../../../fleet/progress/tracker.ts";
import { foldersOf } from "../../../fleet/project/folders.ts";
import { failureOf } from "../../../fleet/run/failure.ts";
import type { Mishaps } from "./site.ts";

/** Commands of the Pulumi CLI. */
export type PulumiCommand = "up" | "preview" | "refresh" | "destroy";

/** Result of a command. */
export interface PulumiResult {
  /** Applied changes, or planned ones in a preview. */
  changes: Change[];
  /** Reasons for the failure; absent after a success. */
  failure?: string;
}

const commands: Record<PulumiCommand, (stack: EngineStack, options: OperationOptions) => Promise<unknown>> = {
  up: (stack, options) => stack.up(options),
  preview: (stack, options) => stack.preview(options),
  // Without targets, all resources are refreshed.
  refresh: (stack, options) => stack.refresh([], options),
  destroy: (stack, options) => stack.destroy(options),
};

/**
 * Runs plain `pulumi up`, `preview`, `refresh` or `destroy` for a stack in the lab, without the fleet program. Creates
 * the stack if it does not exist.
 */
export async function runPulumi(
  folder: string,
  stack: string,
  command: PulumiCommand,
  mishaps: Mishaps = {},
): Promise<PulumiResult> {
  const folders = foldersOf(folder, true);
  copyStackFiles(folders, true);
  const session = await openLabSession(folders, readStackFiles(folder), mishaps);
  const tracker = new Tracker();
  try {
    const engine = new Engine(folders, async () => session);
    const opened = (await engine.open(stack)) ?? (await engine.create(stack));
    // Pulumi requires this after a killed run.
    if ((await opened.locks()).length > 0) await opened.cancel();
    await commands[command](opened, {
      onEvent: (event) => tracker.take(event),
      signal: new AbortController().signal,
    });
    return { changes: tracker.changes };
  } catch (error) {
    const context = { during: command, tracker, touched: true, command, interrupted: false };
    const { causes } = failureOf(error, context);
    const failure = causes.map(({ resource, message }) => (resource ? `${resource}: ${message}` : message)).join("\n");
    return { changes: tracker.changes, failure };
  } finally {
    await session.close();
  }
}
