import * as pulumi from "@pulumi/pulumi";

/** Returns a value that only `up` can know, such as its time. It is unknown in a preview, so a saved plan accepts any. */
export function afterUp<T>(value: T): T | string {
  return pulumi.runtime.isDryRun() ? pulumi.runtime.unknownValue : value;
}

/** Returns whether this is a preview with `--save-plan`. Pulumi does not tell the program, so the user sets a variable. */
export function savesPlan(): boolean {
  return pulumi.runtime.isDryRun() && Boolean(process.env.ORRERY_SAVE_PLAN);
}
