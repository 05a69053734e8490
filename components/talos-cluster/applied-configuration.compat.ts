import * as pulumi from "@pulumi/pulumi";
import type { DeployedNode } from "../../facts/facts.ts";
import { sha256 } from "../../machines/tools/checksums.ts";

/**
 * Returns the configuration of a node. An installed node keeps the text of an earlier version of Orrery until it changes
 * for another reason, so that an update of Orrery shows no changes. The texts only differ in settings without a reboot.
 * @param before the node in the state of the stack; undefined for a new one
 * @param earlier generate the texts of earlier versions for the same settings
 */
export function appliedConfiguration(
  before: DeployedNode | undefined,
  current: pulumi.Output<string>,
  earlier: readonly (() => pulumi.Output<string>)[],
): pulumi.Output<string> {
  const isInstalled = before !== undefined && !before.isEmptied && (before.isMetal || before.vmId !== undefined);
  const applied = isInstalled ? before.configurationHash : undefined;
  if (applied === undefined) return current;
  const search = (text: pulumi.Output<string>, [next, ...others]: typeof earlier): pulumi.Output<string> =>
    text.apply((found) => {
      if (sha256(found) === applied) return pulumi.output(found);
      return next ? search(next(), others) : current;
    });
  return search(current, earlier);
}
