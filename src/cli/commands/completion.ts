import { either } from "../../config/suggest.ts";
import { UsageError } from "../command-line/arguments.ts";
import { type Command, defineCommand, exitCodes } from "../command-line/command.ts";
import { completionScript, type Described, type Shell, shells } from "../command-line/completion.ts";

/** @param loadCommands returns all commands, which include this one */
export const completion = (loadCommands: () => Promise<Described[]>): Command =>
  defineCommand({
    names: "<shell>",
    words: shells,
    details: `The script completes commands, options and stacks for the command orrery. Save it, and load it in your shell:
  bash  source the file in ~/.bashrc
  zsh   source the file in ~/.zshrc, after compinit
  fish  save it as ~/.config/fish/completions/orrery.fish`,
    examples: [
      ["Print the script for Bash", "completion bash"],
      ["Print the script for fish", "completion fish"],
    ],
    options: {},
    tools: "none",
    check({ names: [shell] }) {
      if (!shells.includes(shell as Shell)) throw new UsageError(`unknown shell "${shell}"; use ${either(shells)}`);
    },
    async run({ names: [shell] }) {
      process.stdout.write(completionScript(shell as Shell, await loadCommands()));
      return exitCodes.ok;
    },
  });
