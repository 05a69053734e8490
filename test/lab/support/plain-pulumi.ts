import type { EngineStack, OperationOptions } from "../../../src/cli/engine/engine.ts";
import { type Change, Tracker } from "../../../src/cli/progress/tracker.ts";
import { failureOf } from "../../../src/cli/summary/failure.ts";
import { withPlainStack } from "./plain-stack.ts";
import type { Mishaps } from "./site.ts";
import { checkOutput } from "./unexpected-output.ts";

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
 * Runs plain `pulumi up`, `preview`, `refresh` or `destroy` for a stack in the lab, without the Orrery CLI. Creates
 * the stack if it does not exist.
 */
export async function runPulumi(
  folder: string,
  stack: string,
  command: PulumiCommand,
  mishaps: Mishaps = {},
): Promise<PulumiResult> {
  const tracker = new Tracker();
  try {
    await withPlainStack(folder, stack, mishaps, async (opened) => {
      // Pulumi requires this after a killed run.
      if ((await opened.locks()).length > 0) await opened.cancel();
      await commands[command](opened, {
        onEvent: (event) => tracker.take(event),
        signal: new AbortController().signal,
      });
    });
    return { changes: tracker.changes };
  } catch (error) {
    const context = { during: command, tracker, touched: true, command, interrupted: false };
    const { causes } = failureOf(error, context);
    const failure = causes.map(({ resource, message }) => (resource ? `${resource}: ${message}` : message)).join("\n");
    checkOutput(failure);
    return { changes: tracker.changes, failure };
  }
}
