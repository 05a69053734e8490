import { AsyncResource } from "node:async_hooks";
import * as pulumi from "@pulumi/pulumi";
import { encodeDone } from "../../model/reports.ts";
import type { Progress } from "../clients/progress.ts";

/**
 * Creates a log function for status messages, which Pulumi does not repeat at the end of the run. The program itself
 * must create it, because Pulumi ignores messages that are logged from within a hook.
 */
export function statusLog(component: pulumi.Resource): Progress {
  const log = AsyncResource.bind((text: string) => void pulumi.log.info(text, component, undefined, true));
  return Object.assign(log, { done: (activity: string) => log(encodeDone(activity)) });
}
