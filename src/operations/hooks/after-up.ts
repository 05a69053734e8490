import * as pulumi from "@pulumi/pulumi";
import { engineCommand } from "./engine-command.ts";

/** Returns a value that only `up` can know, such as its time. It is unknown in a preview, so a saved plan accepts any. */
export function afterUp<T>(value: T): T | string {
  return pulumi.runtime.isDryRun() ? pulumi.runtime.unknownValue : value;
}

/**
 * Returns whether this is a preview with `--save-plan`. `ORRERY_SAVE_PLAN` stands in for an unreadable command line.
 */
export function savesPlan(): boolean {
  return pulumi.runtime.isDryRun() && (engineCommand().savesPlan || Boolean(process.env.ORRERY_SAVE_PLAN));
}

/** Returns the value of an output. @throws Error with this message if a preview does not know it */
export async function requireKnown(output: pulumi.Output<string>, message: string): Promise<string> {
  return (await knownValue(output)) ?? Promise.reject(new Error(message));
}

/** Returns the value of an output; undefined if a preview does not know it. */
export async function knownValue<T>(output: pulumi.Output<T>): Promise<T | undefined> {
  const known: T[] = [];
  // This resolves for an unknown value too, after `apply` has been called or skipped.
  await pulumi.isSecret(output.apply((value) => known.push(value as T)));
  return known[0];
}
