/**
 * Keeps a stack's previous outputs if `--target` or `--exclude` skips resources, as a failed run does. New outputs are
 * derived from the plan, so other stacks and the next run would treat the skipped changes as deployed.
 */
import * as pulumi from "@pulumi/pulumi";
import { isPartial } from "../../../model/selection.ts";
import type { StoredResources } from "../../../model/stored-resources.ts";
import { chainOf, urnOf } from "../../../model/urn.ts";
import { engineCommand } from "../../../operations/hooks/engine-command.ts";
import { whenKnown } from "../../../operations/hooks/hooks.ts";
import { sharedStack } from "../../names.ts";
import type { OwnProgram } from "../../options.ts";
import { isOfOrrery, leavesOut } from "./flag-problems.ts";

/**
 * Tracks which resources the run skips. Call it before any resource is constructed.
 * @returns a function to call after the last one. It returns whether the outputs must keep their values, and logs that
 */
export async function watchOmissions(state: StoredResources, own?: OwnProgram): Promise<() => boolean> {
  const command = engineCommand();
  const stack = { project: pulumi.getProject(), stack: pulumi.getStack() };
  const chains = new Map<pulumi.Resource | undefined, string[]>();
  const { urns } = state;
  if (isPartial(command.selection)) {
    if (own) chains.set(own.component, chainOf(await whenKnown(own.component.urn)));
    pulumi.runtime.registerStackTransformation(({ resource, type, name, opts }) => {
      const chain = [...(chains.get(opts.parent) ?? []), type];
      chains.set(resource, chain);
      urns.push(urnOf(stack, chain, name));
      return undefined;
    });
  }
  return () => {
    const isKept = leavesOut(command, stack.stack === sharedStack ? urns : urns.filter(isOfOrrery));
    if (isKept && command.verb === "up")
      void pulumi.log.info("the stack's outputs keep their values until you run `up` without --target and --exclude");
    return isKept;
  };
}
