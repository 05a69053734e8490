import type { automation } from "@pulumi/pulumi";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { withPlainStack } from "./plain-stack.ts";
import type { TestSite } from "./site.ts";
import { checkOutput } from "./unexpected-output.ts";

/** Errors of an operation with their resources; empty if it succeeded. */
export type Errors = string[];

/** An operation on a stack, which passes the options on to the engine. */
export type Operation = (
  stack: automation.Stack,
  options: { onEvent: (event: automation.EngineEvent) => void },
) => Promise<unknown>;

/**
 * Uses a stack with the Automation API alone, without the Orrery CLI. The engine does the same for `pulumi up`.
 */
export async function withPulumi(
  site: TestSite,
  name: string,
  operation: Operation,
  faults: FaultRule[] = [],
): Promise<Errors> {
  const errors: Errors = [];
  const onEvent = ({ diagnosticEvent: event }: automation.EngineEvent) => {
    if (event?.severity === "error") errors.push(event.message.replaceAll(/<\{%.*?%\}>/g, "").trim());
  };
  try {
    await withPlainStack(site.folder, name, { faults }, async (stack) => operation(await stack.stack(), { onEvent }));
  } catch (error) {
    if (errors.length === 0) throw error;
  }
  checkOutput(errors.join("\n"));
  return errors;
}
