/**
 * Checks what a user's function `compose` passes and returns. Node.js runs a site's program without checking its types.
 */
import * as pulumi from "@pulumi/pulumi";
import { isObject } from "../../config/is-object.ts";
import { bestEffort } from "../../model/observation.ts";
import type { Outputs } from "../options.ts";
import { outputNames } from "./record.ts";

export function composeError(problem: string): pulumi.RunError {
  return new pulumi.RunError(`the function compose ${problem} (docs/pulumi.md#compose-the-four-components)`);
}

/** Returns the outputs that `compose` adds to the stack. */
export function ownOutputs(result: unknown): Outputs {
  if (result instanceof Promise) {
    // Ignore a later rejection of the promise, because the error below names the real cause.
    void bestEffort(result);
    throw composeError("must not be async; await your values before you call program()");
  }
  // An arrow function without braces returns the component that it creates, which is not meant as an output.
  if (result === undefined || pulumi.Resource.isInstance(result)) return {};
  if (!isObject(result) || pulumi.Output.isInstance(result)) {
    throw composeError("must return an object with further outputs of the stack, or nothing");
  }
  const taken = Object.keys(result).filter((name) => outputNames.includes(name));
  if (taken.length === 0) return result;
  throw composeError(`returns outputs that Orrery sets itself: ${taken.join(", ")}; remove or rename them`);
}
