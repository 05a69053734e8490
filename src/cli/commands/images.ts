import { defineCommand } from "../command-line/command.ts";
import { perform } from "../run/perform.ts";
import { checkEngineOptions, engineOptions, engineRequest } from "../run/stack-options.ts";

export default defineCommand({
  details: "--prune refuses to run if the shared stack has other pending changes, because it would deploy them too.",
  examples: [
    ["Show the boot images", "images"],
    ["Delete the unused ones", "images --prune"],
  ],
  options: {
    prune: { type: "boolean", description: "delete the images that neither a release nor a VM uses" },
    ...engineOptions,
  },
  check: checkEngineOptions,
  onlyReads: ({ options }) => !options.prune,
  async run({ options }) {
    const { runImages } = await import("../run/images/images.ts");
    const request = { ...engineRequest(options), verb: "images", prune: options.prune } as const;
    return perform(request, (terminal) => runImages(request, terminal.options));
  },
});
