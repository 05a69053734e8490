import { parseArgs } from "node:util";
import { orrery } from "../../config/command-name.ts";
import { asUsageError, stackNameOf, UsageError } from "./arguments.ts";

export interface Option {
  type: "boolean" | "string";
  /** Line in the help text. */
  description: string;
  /** Placeholder for the value in the help text. @default "value" */
  value?: string;
  short?: string;
  /** Whether the option can be repeated. @default false */
  multiple?: boolean;
  /** Allowed values. @default any */
  choices?: readonly string[];
  /** @default false */
  required?: boolean;
}

type Options = Record<string, Option>;
type One<O extends Option> = O extends { choices: readonly (infer C)[] }
  ? C
  : O["type"] extends "string"
    ? string
    : boolean;
type Value<O extends Option> = O extends { multiple: true }
  ? One<O>[]
  : O extends { type: "boolean" } | { required: true }
    ? One<O>
    : One<O> | undefined;

/** Parsed command line. A missing flag is false, and a missing list is empty. */
export interface Call<O extends Options = Options> {
  names: string[];
  options: { [Name in keyof O]: Value<O[Name]> };
}

export interface Command<O extends Options = Options> {
  /** Names after the command, which also sets their allowed number: `<cluster> [node]`, `[stacks...]`. @default none */
  names?: string;
  /** Paragraphs for the help text of the command. @default none */
  details?: string;
  options: O;
  /** Whether the Pulumi CLI and talosctl are installed first. @default true */
  needsTools?: boolean;
  /** Whether the tools are only installed for a user who is logged in to a backend. @default true, except in the lab */
  needsLogin?: false;
  /**
   * @returns the exit code
   * @throws UsageError or ConfigError for exit code 2, any other error for exit code 1
   */
  run(call: Call<O>): Promise<number>;
}

export const exitCodes = { ok: 0, failed: 1, wrong: 2 } as const;

/** Options that mean the same in every command. */
export const commonOptions = {
  lab: { type: "boolean", description: "use the simulated data center in .orrery/lab" },
  json: { type: "boolean", description: "print a single JSON document to standard output" },
  folder: { type: "string", value: "path", description: "folder with the stack files (default: this project)" },
} as const satisfies Options;

/** Defines the default export of a file in `command-table.ts`. */
export function defineCommand<const O extends Options>(command: Command<O>): Command {
  return command as unknown as Command;
}

/**
 * Parses a command line, including the command's name.
 * @returns undefined if help is requested
 * @throws UsageError with the problem and the allowed values
 */
export function parseCall(name: string, command: Command, argv: string[]): Call | undefined {
  const options = { ...command.options, help: { type: "boolean", short: "h" } } as const;
  const { values, positionals } = asUsageError(() => parseArgs({ args: argv, allowPositionals: true, options }));
  if (values.help) return undefined;
  const names = positionals.slice(1).map(stackNameOf);
  const expected = command.names?.split(" ") ?? [];
  const least = expected.filter((word) => word.startsWith("<")).length;
  const most = expected.some((word) => word.includes("...")) ? Infinity : expected.length;
  if (names.length < least || names.length > most) {
    const got = names.length === 0 ? "none" : `"${names.join(" ")}"`;
    throw new UsageError(`${name} ${most === 0 ? "accepts no names" : `expects ${command.names}`}, got ${got}`);
  }
  const given: Record<string, unknown> = values;
  const entries = Object.entries(command.options).map(([key, option]) => [key, checked(name, key, option, given[key])]);
  return { names, options: Object.fromEntries(entries) };
}

function checked(command: string, key: string, option: Option, value: unknown): unknown {
  if (value === undefined) {
    if (option.required) throw new UsageError(`${command} requires ${flagOf(key, option)}: ${option.description}`);
    if (option.multiple) return [];
    return option.type === "boolean" ? false : undefined;
  }
  for (const each of [value].flat()) {
    if (each === "") throw new UsageError(`--${key} requires a value`);
    if (option.choices?.includes(String(each)) === false) {
      throw new UsageError(`--${key} must be one of ${option.choices.join(", ")}, got "${each}"`);
    }
  }
  return value;
}

function flagOf(key: string, { type, value, choices }: Option): string {
  return type === "boolean" ? `--${key}` : `--${key} <${value ?? choices?.join("|") ?? "value"}>`;
}

export function commandHelp(name: string, summary: string, command: Command): string {
  const rows = Object.entries(command.options).map(([key, option]) => [flagOf(key, option), option.description]);
  rows.push(["--help", "show this text"]);
  const width = Math.max(...rows.map(([flag = ""]) => flag.length));
  return [
    `${name}: ${summary}`,
    `Usage\n  ${orrery([name, command.names, "[options]"].filter(Boolean).join(" "))}`,
    ...(command.details ? [command.details] : []),
    `Options\n${rows.map(([flag = "", text]) => `  ${flag.padEnd(width)}  ${text}`).join("\n")}`,
  ].join("\n\n");
}
