import { defineCommand, verbose, yesOption } from "../command-line/command.ts";
import { perform } from "../run/perform.ts";
import { checkEngineOptions, engineOptions, engineRequest } from "../run/stack-options.ts";

export default defineCommand({
  names: "<cluster>",
  details: `Upgrades a cluster to the release in its stack file, running one up for each minor version along the way.
After an interruption, run the same command again.`,
  examples: [
    ["Upgrade the cluster luna, after you have changed its release", "upgrade luna"],
    ["Upgrade it in the lab, where it must already be deployed", "upgrade luna --lab"],
  ],
  options: { yes: yesOption, verbose, ...engineOptions },
  check: checkEngineOptions,
  async run({ names: [stack = ""], options }) {
    const { runUpgrade } = await import("../run/upgrade/upgrade.ts");
    const request = { ...engineRequest(options), verb: "upgrade", stack, yes: options.yes } as const;
    return perform(request, (terminal) => runUpgrade(request, terminal.options, terminal.log), "nothing was upgraded");
  },
});
