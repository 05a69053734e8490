import type * as pulumi from "@pulumi/pulumi";

/** Returns entries for a list in `dependsOn`. The SDK flattens nested lists, although its types do not say so. */
export function asDependsOn(entries: pulumi.ResourceOptions["dependsOn"][]): pulumi.Resource[] {
  return entries as pulumi.Resource[];
}
