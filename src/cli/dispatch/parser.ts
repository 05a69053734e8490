/** Reads command lines and writes help texts with Commander. */

import { CommanderError, Option as Flag, Command as Parser } from "commander";
import { commandName } from "../../config/command-name.ts";
import { either, suggestion } from "../../config/suggest.ts";
import { UsageError } from "../command-line/arguments.ts";
import type { Call, Command, Option } from "../command-line/command.ts";
import { commandAliases } from "./aliases/commands.ts";
import { answerToCommand, answerToFlag, leadingFlags, withOwnOptions } from "./aliases/translate.ts";
import { commandTable, everydayCommands } from "./command-table.ts";

/** Options with a value that can precede the command's name. */
const leadingOptions = ["--folder", "--parallel", "--format", "--to", ...leadingFlags];

/** Options that skip a question or a check. No hint suggests them, because the user has not asked for that. */
const unsuggested = ["yes", "force"];

/** Separates the command's name from the other words. Options can precede it. */
export function splitCommand(argv: string[]): { name?: string; rest: string[] } {
  const at = argv.findIndex((word, index) => !word.startsWith("-") && !leadingOptions.includes(argv[index - 1] ?? ""));
  const name = argv[at];
  return { name: commandAliases.get(name ?? "") ?? name, rest: argv.filter((_, index) => index !== at) };
}

/** @param words the rest of the command line */
export function unknownCommand(name: string, words: readonly string[] = []): UsageError {
  const problem = name === "" ? "command is missing" : `unknown command "${name}"`;
  const hint = name && (answerToCommand(name, words) ?? suggestion(name, [...commandTable.keys()]));
  return new UsageError(`${problem}; ${hint || `the everyday commands are ${everydayCommands.join(", ")}`}`);
}

/**
 * Parses the words of a command line other than the command's name.
 * @returns undefined if help is requested
 * @throws UsageError with the problem and the allowed values
 */
export function parseCall(name: string, command: Command, given: string[]): Call | undefined {
  const parser = parserOf(name, command);
  const words = withOwnOptions(name, command, given);
  try {
    parser.parse(words, { from: "user" });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    if (error.code === "commander.helpDisplayed") return undefined;
    throw new UsageError(problemOf(error, name, command, words, parser.args));
  }
  const options = Object.entries(command.options).map(([key, option]) => {
    const flag = flagOf(key, option);
    const value = parser.getOptionValue(flag.attributeName());
    if (option.type === "boolean") return [key, flag.negate ? value === false : value === true];
    if (value === undefined && option.required) {
      throw new UsageError(`${name} requires ${flag.flags}: ${option.description}`);
    }
    const values: string[] = [value ?? []].flat();
    for (const each of values) checkValue(key, option, each, words);
    return [key, option.multiple ? values : value];
  });
  const call = {
    names: command.passesOn ? parser.args : parser.args.map(stackNameOf),
    options: Object.fromEntries(options),
  };
  command.check?.(call);
  return call;
}

export const exitCodesText = `  0    success
  1    an operation failed
  2    the command line or a stack file is invalid, or a credential is missing;
       nothing was started
  3    drift has found differences
  130  Ctrl-C has stopped a command that deploys nothing, such as backup`;

export function generalHelp(): string {
  const parser = newParser(commandName())
    .usage("<command> [options]")
    .description("Deploys and operates Kubernetes clusters on Talos Linux, on Proxmox VE and bare metal.")
    .option("--version", "print the version of Orrery")
    .helpCommand(false)
    .configureHelp({ subcommandTerm: (each) => each.name() });
  for (const [name, { group, summary }] of commandTable) parser.command(name).summary(summary).helpGroup(`${group}:`);
  return `${parser.helpInformation()}
Exit codes:
${exitCodesText}

Pulumi's -s <stack> and Terraform's plan and apply also work.
For options and examples, run ${commandName()} <command> --help
`;
}

export function commandHelp(name: string, summary: string, command: Command): string {
  const help = parserOf(name, command).usage(usageOf(command)).description(descriptionOf(summary, command));
  // Commander would break long examples, which then cannot be copied.
  return `${help.helpInformation()}\nExamples:\n${examplesOf(command, commandName()).replace(/^(?=.)/gm, "  ")}\n`;
}

export function usageOf({ names, passesOn }: Command): string {
  return (passesOn ? ["[options]", names] : [names, "[options]"]).filter(Boolean).join(" ");
}

/** Returns each paragraph as one line, which Commander breaks at the width of the terminal. Indented lines stay. */
export function descriptionOf(summary: string, { details }: Command): string {
  const sentence = `${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`;
  return [sentence, details?.replace(/(?<=\S)\n(?=\S)/g, " ")].filter(Boolean).join("\n\n");
}

export function examplesOf({ examples }: Command, program: string): string {
  return examples.map(([purpose, line]) => `# ${purpose}\n${program} ${line}`).join("\n\n");
}

/** Returns a parser that throws instead of printing and ending the process. */
function newParser(name: string): Parser {
  return new Parser(name)
    .helpOption("-h, --help", "show this text")
    .showSuggestionAfterError(false)
    .configureOutput({ writeOut() {}, writeErr() {} })
    .exitOverride();
}

function parserOf(name: string, command: Command): Parser {
  const parser = newParser(`${commandName()} ${name}`).passThroughOptions(command.passesOn === true);
  if (command.names) parser.arguments(command.names);
  for (const [key, option] of Object.entries(command.options)) parser.addOption(flagOf(key, option));
  return parser;
}

export function flagOf(key: string, { type, short, value, choices, multiple, hidden, description }: Option): Flag {
  const placeholder = type === "string" ? ` <${value ?? choices?.join("|") ?? "value"}>` : "";
  const flag = new Flag(`${short ? `-${short}, ` : ""}--${key}${placeholder}`, description).hideHelp(hidden === true);
  return multiple ? flag.argParser((next: string, earlier: string[] = []) => [...earlier, next]) : flag;
}

/** Returns an error of Commander with what is allowed. */
function problemOf(error: CommanderError, name: string, command: Command, words: string[], names: string[]): string {
  const { code, message } = error;
  const [, flag = ""] = /'(-[^'= ]*)/.exec(message) ?? [];
  switch (code) {
    case "commander.unknownOption":
      // Commander reads `-yaml` as `-y` and `-aml`.
      return unknownOption(words.includes(`-y${flag.slice(1)}`) ? `-y${flag.slice(1)}` : flag, name, command, words);
    case "commander.optionMissingArgument":
      return `${flag} requires a value`;
    case "commander.missingArgument":
    case "commander.excessArguments": {
      const got = names.length === 0 ? "none" : `"${names.join(" ")}"`;
      return `${name} ${command.names ? `expects ${command.names}` : "accepts no names"}, got ${got}`;
    }
    default:
      return message.replace(/^error: /, "");
  }
}

function unknownOption(flag: string, name: string, { options }: Command, words: string[]): string {
  if (flag.startsWith("--") && Object.hasOwn(options, flag.slice(2))) return `${flag} accepts no value`;
  const known = Object.keys(options).filter((key) => !options[key]?.hidden && !unsuggested.includes(key));
  const hint =
    answerToFlag(name, flag, words) ??
    suggestion(flag.replace(/^-+/, ""), known, "--") ??
    `use ${either([...known, "help"].map((key) => `--${key}`))}`;
  return `${flag} cannot be used with ${name}; ${hint}`;
}

function checkValue(key: string, { choices }: Option, value: string, words: string[]): void {
  if (value === "") throw new UsageError(`--${key} requires a value`);
  // Commander accepts any next word. `--prefix --lab` would then run outside the lab.
  if (/^-./.test(value) && !words.includes(`--${key}=${value}`)) {
    throw new UsageError(`--${key} requires a value, got "${value}"; if that is the value, write --${key}=${value}`);
  }
  if (choices?.includes(value) === false) {
    throw new UsageError(`--${key} must be one of ${choices.join(", ")}, got "${value}"`);
  }
}

/** Shells complete the names of stack files, so these are accepted for their stacks. */
function stackNameOf(word: string): string {
  return word.replace(/^Pulumi\.(.+)\.ya?ml$/, "$1");
}
