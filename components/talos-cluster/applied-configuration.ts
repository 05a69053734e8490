import * as pulumi from "@pulumi/pulumi";
import type { DeployedNode } from "../../facts/facts.ts";
import { sha256 } from "../../io/checksums.ts";

/**
 * Returns the configuration of a node. An installed node keeps the first form of it, see `PatchContext`, until it changes
 * for another reason, so that an update of Orrery shows no changes. The forms only differ in settings without a reboot.
 * @param before the node in the state of the stack; undefined for a new one
 */
export function appliedConfiguration(
  before: DeployedNode | undefined,
  generate: (isFirstForm: boolean) => pulumi.Output<string>,
): pulumi.Output<string> {
  const current = generate(false);
  const isInstalled = before !== undefined && !before.isEmptied && (before.isMetal || before.vmId !== undefined);
  const applied = isInstalled ? before.configurationHash : undefined;
  if (applied === undefined) return current;
  return current.apply((text) => {
    if (sha256(text) === applied) return pulumi.output(text);
    return generate(true).apply((first) => (sha256(first) === applied ? first : text));
  });
}
