import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";

export default defineCommand({
  names: "[clusters...]",
  details: `Shows the deployed version, the latest patch and the latest compatible version of Talos, Kubernetes, Cilium and
each chart, unless the latest one is deployed; --json lists those too. It also lists known vulnerabilities, and what
Orrery's newer defaults would change. It reads the Pulumi state, and doesn't connect to the clusters.

--update only edits the stack files. A release changes for all clusters that use it, even those that you do not name.
  deployed  records the defaults that the clusters have, and changes no version
  defaults  the charts, images and values that this Orrery proposes
  patches   the latest patches of Talos, Kubernetes and the charts
  newest    their latest compatible versions, and the latest defaults

Exit codes
  0  all version lookups succeeded
  1  a version is unknown or was not written, or a file cannot be edited
  2  the command line or a stack file is invalid`,
  examples: [
    ["Show the newer versions for all clusters", "outdated"],
    ["Write the newest patches to the stack files", "outdated --update patches"],
    ["Get the add-ons that this version of Orrery proposes", "outdated --update defaults"],
    ["Write the latest compatible versions for the cluster luna", "outdated luna --update newest"],
  ],
  options: {
    update: {
      type: "string",
      choices: ["patches", "newest", "defaults", "deployed"],
      description: "write these versions to the stack files",
    },
    ...commonOptions,
  },
  onlyReads: ({ options }) => !options.update,
  async run({ names, options }) {
    const { report } = await import("../progress/result.ts");
    const { findOutdated } = await import("../outdated/outdated.ts");
    const { outdatedText } = await import("../outdated/text.ts");
    const found = findOutdated({ ...options, stacks: names });
    const code = await report(options.json, found, outdatedText);
    return code === exitCodes.ok && (await found).ok ? exitCodes.ok : exitCodes.failed;
  },
});
