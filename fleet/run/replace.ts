import { orrery } from "../../config/command-name.ts";
import type { FleetRequest, ReplaceRequest } from "../command-line/arguments.ts";
import { select } from "../picture/stack-selection.ts";
import type { RunOptions } from "../progress/run-options.ts";
import { projectFolder } from "../project/folders.ts";
import { pendingLines } from "../questions/before-replace.ts";
import type { FleetOutcome } from "../summary/outcome.ts";
import { runFleet } from "./run.ts";

/**
 * Creates a broken node again, with the same name, addresses and data disks. The node leaves its cluster first. After
 * an interruption, the same command continues; once the system disk is empty, `up` does too.
 * @returns undefined if the user did not confirm it
 */
export async function runReplace(request: ReplaceRequest, options: RunOptions): Promise<FleetOutcome | undefined> {
  const { stack, node, ...rest } = request;
  const up: FleetRequest = { ...rest, verb: "up", stacks: [stack], only: true };
  if (options.confirmReplace && !request.yes) {
    // The run reports a name that is not a node.
    const isNode = select(projectFolder(up), up).plans[stack]?.facts.nodes.some(({ name }) => name === node);
    if (isNode) {
      const preview = await runFleet({ ...up, verb: "preview" }, options);
      const pending = preview?.stacks.flatMap((outcome) => pendingLines(outcome, node)) ?? [];
      if (options.stop.run.aborted || !(await options.confirmReplace(node, pending))) return undefined;
    }
  }
  // A second question would come when the node is already empty.
  return runFleet(
    { ...up, yes: true },
    { ...options, replacedNode: node, command: orrery(`replace ${stack} ${node}`) },
  );
}
