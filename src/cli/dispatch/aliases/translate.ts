/** Translates the flags of other tools to Orrery's own before the command line is parsed, or finds a hint for them. */
import { invocation, setInvocation } from "../../../config/hint-context.ts";
import { shellWord } from "../../../model/shell-word.ts";
import { UsageError } from "../../command-line/arguments.ts";
import type { Command } from "../../command-line/command.ts";
import { commandPointers } from "./commands.ts";
import { flagAliases, flagPointers } from "./flags.ts";

/** Flags of other tools that have a value, and can precede the command's name. */
export const leadingFlags: readonly string[] = ["-s", "--stack", "-C", "--cwd", "-o", "--output"];

/** A word such as `--stack=luna` or `-json`. */
const flagWord = /^(--?)([^-=][^=]*)(?:=(.*))?$/s;

/**
 * Returns the words of a command line with Orrery's own options. The stack from `--stack` becomes the first name.
 * @throws UsageError if a flag lacks its value, or has one that Orrery cannot obey
 */
export function withOwnOptions(name: string, command: Command, words: readonly string[]): string[] {
  const stacks: string[] = [];
  const own: string[] = [];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [, dashes, given, attached] = flagWord.exec(word) ?? [];
    if (word === "--" || (given === undefined && command.passesOn)) return [...stacks, ...own, word, ...rest];
    if (given === undefined) {
      own.push(word);
      continue;
    }
    const key = keyOf(command, dashes === "-", given);
    const flag = dashes + given;
    const value = (): string => requireValue(flag, attached ?? rest.shift());
    if (key === "stack" && !command.options.stack && /stack|cluster|files/.test(command.names ?? "")) {
      // Pulumi only uses the last one, so a wrapper's default stack would be deployed or destroyed too.
      if (stacks.length > 0) throw new UsageError(`${flag} can only be given once; list several stacks without it`);
      stacks.push(value());
    } else if (key === "o" || key === "output") own.push(...outputOption(name, command, flag, value()));
    else if (Object.hasOwn(command.options, key)) {
      // Without its value, `-auto-approve=false` would mean the opposite.
      if (command.options[key]?.type === "boolean" && /^(false|f|0|no)$/i.test(attached ?? ""))
        throw new UsageError(`${flag}=${attached} is the default, so omit it`);
      own.push(attached === undefined ? `--${key}` : `--${key}=${attached}`);
      // The value of an option is not a flag, and does not end the options of `exec`.
      if (attached === undefined && command.options[key]?.type === "string") own.push(...rest.splice(0, 1));
    } else if (key === "help") own.push("--help");
    else own.push(word);
  }
  return [...stacks, ...own];
}

/** Terraform writes its options with one dash. `-yes` stays a typo, because nothing but its exact name may confirm. */
function keyOf({ options }: Command, hasOneDash: boolean, given: string): string {
  if (Object.hasOwn(options, given)) return hasOneDash && given === "yes" ? "" : given;
  return flagAliases.get(given) ?? given;
}

/** An empty variable must not turn `destroy -s $STACK` into a destroy of all stacks. */
function requireValue(flag: string, value: string | undefined): string {
  if (!value || value.startsWith("-")) throw new UsageError(`${flag} requires a value`);
  return value;
}

function outputOption(name: string, { options }: Command, flag: string, format: string): string[] {
  if (format === "json" && options.json) return ["--json"];
  if (options.format?.choices?.includes(format)) return ["--format", format];
  const others = ["json", "format", "to"].filter((key) => options[key]).map((key) => `--${key}`);
  const hint = others.length > 0 ? `use ${others.join(" or ")}` : "it has only one format";
  throw new UsageError(`${flag} ${format} cannot be used with ${name}; ${hint}`);
}

/** Returns what to use instead of a command of another tool. @param words the rest of the command line */
export function answerToCommand(name: string, words: readonly string[]): string | undefined {
  const [, answer] = commandPointers.find(([names]) => names.includes(name)) ?? [];
  return answer && withHintsFor(words, () => answer(name));
}

/** Returns what to use instead of a flag of another tool. @param words the whole command line */
export function answerToFlag(command: string, flag: string, words: readonly string[]): string | undefined {
  const name = flag.replace(/^-+/, "");
  const [, answer] = flagPointers.find(([names]) => names.includes(name)) ?? [];
  return answer && withHintsFor(words, () => answer(command));
}

/** Keeps `--lab` and `--folder` in the hints for a command line that could not be parsed. */
function withHintsFor<T>(words: readonly string[], build: () => T): T {
  const before = invocation();
  const parts = words.flatMap((word) => word.split(/(?<=^-[^=]*)=(.*)/s, 2));
  const keys = parts.map((part) => /^--?(.*)/.exec(part)?.[1] ?? "").map((key) => flagAliases.get(key) ?? key);
  const folder = keys.includes("folder") ? parts[keys.indexOf("folder") + 1] : undefined;
  setInvocation({ lab: keys.includes("lab"), folder: folder && shellWord(folder) });
  try {
    return build();
  } finally {
    setInvocation(before);
  }
}
