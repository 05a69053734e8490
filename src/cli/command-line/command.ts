/** How a command is defined. `parser.ts` reads a command line with this definition. */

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
  /** Whether help and completion omit it, because it has no effect. @default false */
  hidden?: boolean;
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

/** The line starts with the command's name, and has the quotes that a shell needs. */
type Example = readonly [purpose: string, line: string];

export interface Command<O extends Options = Options> {
  /** Names after the command, which also sets their allowed number: `<cluster> [node]`, `[stacks...]`. @default none */
  names?: string;
  /** Words that the shell completes for the last name. @default none, or the stacks for a name such as `<cluster>` */
  words?: readonly string[];
  /** Paragraphs for the help text of the command. @default none */
  details?: string;
  /** For the help text and `docs/reference/commands.md`. A test parses each one. */
  examples: readonly Example[];
  options: O;
  /** Whether all words after the first name are names too, even those that look like options. @default false */
  passesOn?: boolean;
  /**
   * Which tools are installed first. `lab` is for commands that never connect to a real node, and `all` does not check
   * the login. `optional` continues without them if the backend is silent or an installation fails.
   * `installed` only finds those that exist; a command gets it with the option --without-setup.
   * @default `lab` with --lab; otherwise all tools, if the user is logged in to a backend
   */
  tools?: "none" | "lab" | "all" | "optional" | "installed";
  /** Whether the clusters that the site's program defines are read first, because the command plans them. @default false */
  readsProgram?: boolean;
  /** Returns whether a call needs no lasting change in `.orrery`, and so works in a read-only or full site. @default false */
  onlyReads?(call: Call<O>): boolean;
  /**
   * Checks what the options cannot express, before any tool is installed.
   * @throws UsageError
   */
  check?(call: Call<O>): void;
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
  folder: { type: "string", value: "path", description: "folder with the stack files (default: this site)" },
} as const satisfies Options;

/** For the commands that wait for nodes. */
export const verbose = {
  type: "boolean",
  description: "show the changed fields of charts, and the errors of requests while waiting",
} as const;

export const yesOption = { type: "boolean", short: "y", description: "do not ask for confirmation" } as const;

/** Defines a command for `command-table.ts`. */
export function defineCommand<const O extends Options>(command: Command<O>): Command {
  return command as unknown as Command;
}
