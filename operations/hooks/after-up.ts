import * as pulumi from "@pulumi/pulumi";

/** Returns a value that only `up` can know, such as its time. It is unknown in a preview, so a saved plan accepts any. */
export function afterUp<T>(value: T): T | string {
  return pulumi.runtime.isDryRun() ? pulumi.runtime.unknownValue : value;
}
