import { defineCommand, verbose, yesOption } from "../command-line/command.ts";
import { perform } from "../run/perform.ts";
import { checkEngineOptions, engineOptions, engineRequest } from "../run/stack-options.ts";

export default defineCommand({
  names: "<cluster> <node>",
  details: `Removes a node from its cluster, and recreates it with the same name, addresses and data disks. Everything
on its system disk is deleted. For bare metal, first set macAddress and maintenanceAddress for the machine that you
want to install.`,
  examples: [
    ["Recreate a worker of the cluster luna with an empty system disk", "replace luna lunawk01"],
    ["Try the same in the lab", "replace luna lunawk01 --lab"],
  ],
  options: {
    yes: yesOption,
    verbose,
    ...engineOptions,
  },
  check: checkEngineOptions,
  readsProgram: true,
  async run({ names: [stack = "", node = ""], options }) {
    const { runReplace } = await import("../run/replace.ts");
    const request = { ...engineRequest(options), verb: "replace", stack, node, yes: options.yes } as const;
    return perform(request, (terminal) => runReplace(request, terminal.options), "nothing was replaced");
  },
});
