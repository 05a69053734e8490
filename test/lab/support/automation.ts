import type { automation } from "@pulumi/pulumi";
import { readStackFiles } from "../../../config/load.ts";
import { Engine } from "../../../fleet/engine/engine.ts";
import { copyStackFiles } from "../../../fleet/engine/work-copy.ts";
import { openLabSession } from "../../../fleet/lab/session.ts";
import { foldersOf } from "../../../fleet/project/folders.ts";
import type { FaultRule } from "../../../lab/world/faults.ts";
import type { TestSite } from "./site.ts";

/** Errors of an operation with their resources; empty if it succeeded. */
export type Errors = string[];

/** An operation on a stack, which passes the options on to the engine. */
export type Operation = (
  stack: automation.Stack,
  options: { onEvent: (event: automation.EngineEvent) => void },
) => Promise<unknown>;

/**
 * Uses a stack with the Automation API alone, without the fleet program. The engine does the same for `pulumi up`.
 */
export async function withPulumi(
  site: TestSite,
  name: string,
  operation: Operation,
  faults: FaultRule[] = [],
): Promise<Errors> {
  const folders = foldersOf(site.folder, true);
  copyStackFiles(folders, true);
  const session = await openLabSession(folders, readStackFiles(site.folder), { faults });
  const errors: Errors = [];
  const onEvent = ({ diagnosticEvent: event }: automation.EngineEvent) => {
    if (event?.severity === "error") errors.push(event.message.replaceAll(/<\{%.*?%\}>/g, "").trim());
  };
  try {
    const engine = new Engine(folders, async () => session);
    const stack = (await engine.open(name)) ?? (await engine.create(name));
    await operation(await stack.stack(), { onEvent });
  } catch (error) {
    if (errors.length === 0) throw error;
  } finally {
    await session.close();
  }
  return errors;
}
