import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { writeAtomically } from "../../util/write-atomically.ts";
import { UsageError } from "../command-line/arguments.ts";
import { commonOptions, defineCommand } from "../command-line/command.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";

export default defineCommand({
  names: "[clusters...]",
  details: `Writes a support bundle: one text file with the versions, the stack files, the output of doctor and
status, and the nodes' logs. All secrets from the stacks and the environment are redacted. Names and addresses aren't,
so read the file before you share it.`,
  examples: [
    ["Write a file about all clusters", "support"],
    ["Write a file with this name about the cluster luna", "support luna --to support.txt"],
  ],
  options: {
    to: { type: "string", value: "file", description: "new file for the bundle (default: .orrery/support-<time>.txt)" },
    ...commonOptions,
  },
  tools: "optional",
  check({ options: { to } }) {
    if (to !== undefined && existsSync(resolve(to))) throw new UsageError(`--to ${to} exists; name a new file`);
  },
  onlyReads: ({ options }) => options.to !== undefined,
  async run({ names, options }) {
    const [{ openTerminal }, { interruptible, report }, { collectBundle }] = await Promise.all([
      import("../progress/terminal.ts"),
      import("../progress/result.ts"),
      import("../support/bundle.ts"),
    ]);
    const { to, lab, folder, json } = options;
    const time = new Date().toISOString().replace(/[-:]|\.\d+/g, "");
    const file = resolve(to ?? join(foldersOf(projectFolder(options), lab).root, `support-${time}.txt`));
    const terminal = interruptible(openTerminal({ lab, json: true }));
    const written = collectBundle({ stacks: names, lab, folder }, terminal).then(({ text, missing }) => {
      writeAtomically(file, text, 0o600);
      return { file, missing };
    });
    return report(json, written, ({ missing }) =>
      [
        `wrote ${file}`,
        ...(missing.length > 0 ? [`It has the reason why these could not be read: ${missing.join(", ")}.`] : []),
        "It contains names and addresses, so read it before you share it.",
      ].join("\n"),
    );
  },
});
