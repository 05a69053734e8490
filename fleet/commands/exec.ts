import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { constants } from "node:os";
import { delimiter, dirname, isAbsolute, join } from "node:path";
import { parseArgs } from "node:util";
import { stackFileName } from "../../config/load.ts";
import { talosctlProgram } from "../../machines/tools/required-tools.ts";
import { requiredVersions } from "../../tools/setup/talosctl.js";
import { checkLocalBackend, createLocalStack } from "../backend/local-backend.ts";
import { UsageError } from "../command-line/arguments.ts";
import { commonOptions, defineCommand } from "../command-line/command.ts";
import { projectFolder } from "../project/folders.ts";

export default defineCommand({
  names: "<program> [arguments...]",
  details: `The program finds the tools that Orrery has installed, and gets the passphrase, tokens and certificate authorities that
init has saved. All words after its name are its own, and the exit code is that of the program. With --folder, it runs in
that folder.`,
  tools: "all",
  passesOn: true,
  options: { folder: commonOptions.folder },
  async run({ names: [program = "", ...args], options }) {
    const project = projectFolder(options);
    if (program === "pulumi") await preparePulumi(project, args);
    const talosctl = requiredVersions([project]).map(talosctlProgram).findLast(isAbsolute);
    const PATH = [...(talosctl ? [dirname(talosctl)] : []), process.env.PATH].join(delimiter);
    const child = spawn(program, args, { cwd: options.folder, stdio: "inherit", env: { ...process.env, PATH } });
    // A terminal also sends Ctrl-C to the program.
    process.on("SIGINT", () => {}).on("SIGTERM", () => child.kill());
    const [code, signal] = await once(child, "close").catch(({ code }: NodeJS.ErrnoException) => {
      throw new UsageError(`cannot run ${program}: ${code === "ENOENT" ? "it is not on the PATH" : code}`);
    });
    return code ?? 128 + constants.signals[signal as NodeJS.Signals];
  },
});

/** A secret must be set before the first `up`, which would create the stack. */
async function preparePulumi(project: string, args: string[]): Promise<void> {
  checkLocalBackend(project);
  const { stack } = parseArgs({ args, strict: false, options: { stack: { type: "string", short: "s" } } }).values;
  if (args[0] !== "config" || typeof stack !== "string" || !existsSync(join(project, stackFileName(stack)))) return;
  await createLocalStack(project, stack);
}
