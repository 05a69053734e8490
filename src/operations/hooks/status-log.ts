import { AsyncResource } from "node:async_hooks";
import * as pulumi from "@pulumi/pulumi";
import { encodeDone } from "../../model/reports.ts";
import type { Progress } from "../clients/progress.ts";

/** Creates a log function for a status, which the engine does not repeat at the end. A hook must not create it. */
export function statusLog(component: pulumi.Resource): Progress {
  const log = AsyncResource.bind((text: string) => void pulumi.log.info(text, component, undefined, true));
  return Object.assign(log, { done: (activity: string) => log(encodeDone(activity)) });
}
