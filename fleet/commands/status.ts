import { orrery } from "../../config/command-name.ts";
import { stacksInBackend } from "../backend/deployed-stacks.ts";
import { hasLogin } from "../backend/login.ts";
import { defineCommand } from "../command-line/command.ts";
import {
  checkEngineOptions,
  engineOptions,
  fleetRequest,
  perform,
  performOnStacks,
  unusedYes,
} from "../command-line/stack-options.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";

export default defineCommand({
  names: "[stacks...]",
  details: `Shows the named stacks, or all, with the state of their nodes. It warns about a failed up, changes that are not deployed,
versions that differ from the stack file, pending restarts, expiring certificates and unused boot images.
The Pulumi program does not run.`,
  options: { yes: unusedYes, ...engineOptions },
  check: checkEngineOptions,
  async run(call) {
    const request = fleetRequest("status", call);
    const project = projectFolder(request);
    if (request.lab || request.json || stacksInBackend(foldersOf(project, true).state).length === 0)
      return performOnStacks(request);
    const hint = `to see the stacks in the lab, run ${orrery(["status", ...request.stacks].join(" "), { lab: true })}`;
    if (!hasLogin(project)) throw new Error(`this machine has no state of real clusters; ${hint}`);
    return perform(request, async ({ options, log }) => {
      const outcome = await (await import("../run/run.ts")).runFleet(request, options);
      if (outcome?.stacks.every(({ result }) => result !== "shown")) log(hint);
      return outcome;
    });
  },
});
