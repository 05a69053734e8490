import { defineCommand } from "../command-line/command.ts";
import {
  checkEngineOptions,
  engineOptions,
  fleetRequest,
  performOnStacks,
  unusedYes,
} from "../command-line/stack-options.ts";

export default defineCommand({
  names: "[stacks...]",
  details: `Shows the named stacks, or all, with the state of their nodes. It warns about versions that differ from the stack file,
pending restarts, expiring certificates and unused boot images. The Pulumi program does not run.`,
  options: { yes: unusedYes, ...engineOptions },
  check: checkEngineOptions,
  run: (call) => performOnStacks(fleetRequest("status", call)),
});
