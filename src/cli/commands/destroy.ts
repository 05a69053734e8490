import { defineCommand, yesOption } from "../command-line/command.ts";
import { performOnStacks } from "../run/perform.ts";
import { checkEngineOptions, engineOptions, stackRequest } from "../run/stack-options.ts";

export default defineCommand({
  names: "[stacks...]",
  details: `Deletes the named clusters. Without names, it deletes all clusters and then the shared stack, which is
otherwise only deleted if you name it. It refuses to delete a protected cluster, except in the lab.`,
  examples: [
    ["Delete the cluster luna with its VMs and their disks", "destroy luna"],
    ["Delete all stacks in the lab", "destroy --lab"],
  ],
  options: { yes: yesOption, ...engineOptions },
  check: checkEngineOptions,
  run: (call) => performOnStacks(stackRequest("destroy", call)),
});
