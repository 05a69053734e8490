import { readdirSync, statSync } from "node:fs";
import { parseArgs } from "node:util";
import { orrery } from "../../config/command-name.ts";
import { messageOf } from "../../facts/message.ts";
import { siteFolder } from "../../tools/setup/places.js";

interface EngineRequest {
  lab: boolean;
  json: boolean;
  parallel: number;
  /** Folder with the stack files. @default the project's own */
  folder?: string;
}

export interface FleetRequest extends EngineRequest {
  verb: Verb;
  /** Names of the stacks; empty means all stacks with a file. */
  stacks: string[];
  /** Compares the state with the running resources first, and does not skip unchanged stacks. */
  refresh?: boolean;
  only?: boolean;
  /** Prints a preview for a pull request. @default false */
  markdown?: true;
  /** Whether CI ensures that no other run with this option works on the stacks. @default false */
  exclusive?: true;
  yes?: boolean;
}

export interface RenderRequest extends Pick<EngineRequest, "json" | "folder"> {
  verb: "render";
  stack: string;
  to: string;
  /**
   * Confirms that `up` has taken over downstream clusters from Git, so that their files can be deleted. @default false
   */
  takenBack?: boolean;
}

export type UpgradeRequest = EngineRequest & { verb: "upgrade"; stack: string };
export type ImagesRequest = EngineRequest & { verb: "images"; prune: boolean };
export type ReplaceRequest = EngineRequest & { verb: "replace"; stack: string; node: string; yes?: boolean };

export type CommandRequest = FleetRequest | RenderRequest | UpgradeRequest | ReplaceRequest | ImagesRequest;

export type Verb = "up" | "preview" | "destroy" | "status";

const commands = ["start", "up", "preview", "destroy", "status", "render", "upgrade", "replace", "images"] as const;

type Command = (typeof commands)[number];

const withEngine = commands.filter((command) => command !== "render");

const options = {
  lab: { type: "boolean" },
  only: { type: "boolean" },
  refresh: { type: "boolean" },
  json: { type: "boolean" },
  format: { type: "string" },
  exclusive: { type: "boolean" },
  parallel: { type: "string" },
  yes: { type: "boolean", short: "y" },
  folder: { type: "string" },
  to: { type: "string" },
  "taken-back": { type: "boolean" },
  prune: { type: "boolean" },
  help: { type: "boolean", short: "h" },
} as const;

/** Commands that support an option. All support the others. */
const usersOf: Partial<Record<string, Command[]>> = {
  lab: withEngine,
  parallel: withEngine,
  yes: ["start", "up", "preview", "destroy", "status", "replace"],
  only: ["start", "up", "preview"],
  refresh: ["start", "up", "preview"],
  format: ["preview"],
  exclusive: ["up"],
  to: ["render"],
  "taken-back": ["render"],
  prune: ["images"],
};

/** Number of names after a command, and the message for another number. */
const namesOf: Partial<Record<Command, { count: number; message: string }>> = {
  render: { count: 1, message: "render requires one cluster: render luna --to <folder>" },
  upgrade: { count: 1, message: "upgrade requires one cluster: upgrade luna" },
  replace: { count: 2, message: "replace requires one cluster and one node: replace luna lunawk01" },
  images: { count: 0, message: "images has no stacks: images --prune" },
};

export class UsageError extends Error {}

type Summaries = Record<string, { summary: string }>;

/** Returns the help text, which also lists the `others` commands. */
export const helpText = (
  others: Summaries,
) => `Deploys the fleet's stacks with the Pulumi engine: shared first, then the clusters in parallel.

Usage
  ${orrery("<command> [stacks...] [options]")}
  ${orrery("start")}    try it in the simulated data center

Commands
  start      same as up --lab; deploys luna by default, or else the first cluster
  up         deploy the stacks
  preview    show the changes that up would make
  destroy    delete clusters, and then the stack shared if it is named or no stack is named
  upgrade    upgrade one cluster to the release in its stack file, through all minor versions in between
  replace    recreate a broken node: replace luna lunawk01; its data disks are kept
  images     show the boot images; --prune deletes those that neither a release nor a VM uses
  status     show the deployed stacks, without running the program
  render     write the add-ons of one cluster to a Git repository, for Argo CD or Flux

More commands, each with its own --help
${Object.entries(others)
  .map(([name, { summary }]) => `  ${name.padEnd(10)} ${summary}`)
  .join("\n")}

A stack has the name of its file, Pulumi.<name>.yaml. The default is all stacks.

Options
  --lab            use the simulated data center in .orrery/lab
  --only           use only the named stacks, and leave shared unchanged
  --refresh        compare the state with the running resources first, and do not skip stacks without changes since the last up
  --parallel <n>   number of clusters to process in parallel (default 2)
  --json           print a single JSON document to standard output
  --format <name>  for preview: text (default), or markdown for a pull request, with exit code 1 for whatever up refuses
  --exclusive      for up in CI jobs that never overlap: remove the lock of a cancelled job
  --yes            do not ask for confirmation before destroying a stack or replacing a node
  --to <folder>    folder of the Git repository, for render
  --taken-back     for render, after up has taken over downstream clusters from Git: delete their files
  --folder <path>  folder with the stack files (default: this project)
  --help           show this text

Exit codes
  0  success
  1  an operation on a stack failed
  2  the command line or a stack file is invalid; nothing was started`;

/**
 * Parses the command line, without the program's name.
 * @returns undefined if help is requested
 * @throws UsageError with the problem and the allowed values
 */
export function parseArguments(argv: string[], others: Summaries = {}): CommandRequest | undefined {
  const { values, positionals } = asUsageError(() => parseArgs({ args: argv, allowPositionals: true, options }));
  if (values.help) return undefined;
  const [word, ...named] = positionals.map(stackNameOf);
  const command = commands.find((each) => each === word);
  if (!command) {
    const problem = word === undefined ? "command is missing" : `unknown command "${word}"`;
    throw new UsageError(`${problem}; use one of: ${[...commands, ...Object.keys(others)].join(", ")}`);
  }
  const unsupported = Object.keys(values).find((option) => usersOf[option]?.includes(command) === false);
  if (unsupported) throw new UsageError(`--${unsupported} cannot be used with ${command}`);
  const { count, message } = namesOf[command] ?? { count: named.length };
  if (named.length !== count) throw new UsageError(message);
  const [stack = "", node = ""] = named;
  const output = { json: values.json === true, folder: values.folder };
  const engine = { ...output, lab: values.lab === true, parallel: parallelOf(values.parallel) };
  switch (command) {
    case "render": {
      if (!values.to) throw new UsageError("render requires --to <folder>, the folder of the Git repository");
      const takenBack = values["taken-back"] ? { takenBack: true } : {};
      return { verb: command, stack, to: values.to, ...takenBack, ...output };
    }
    case "upgrade":
      return { verb: command, stack, ...engine };
    case "replace":
      return { verb: command, stack, node, ...(values.yes ? { yes: true } : {}), ...engine };
    case "images":
      return { verb: command, prune: values.prune === true, ...engine };
  }
  const { only = false, refresh = false, yes = false } = values;
  if (only && named.length === 0) throw new UsageError("--only requires the names of stacks");
  const forCi = { ...formatOf(values), ...(values.exclusive ? { exclusive: true as const } : {}) };
  const request = { ...engine, stacks: [...new Set(named)], only, refresh, yes, ...forCi };
  if (command !== "start") return { ...request, verb: command };
  return {
    ...request,
    verb: "up",
    lab: true,
    stacks: named.length === 0 ? [firstCluster(values.folder)] : request.stacks,
  };
}

/** Returns the cluster that `start` deploys by default. */
function firstCluster(folder = siteFolder()): string {
  const files = folder && statSync(folder, { throwIfNoEntry: false })?.isDirectory() ? readdirSync(folder).sort() : [];
  const stacks = files.flatMap((file) => /^Pulumi\.([^.].*)\.yaml$/.exec(file)?.[1] ?? []);
  return stacks.includes("luna") ? "luna" : (stacks.find((stack) => stack !== "shared") ?? "luna");
}

/** Returns the command's name, which can follow options. */
export function commandIn(argv: string[]): string | undefined {
  return parseArgs({ args: argv, strict: false, options }).positionals[0];
}

/** Shells complete the names of stack files, so these are accepted for their stacks. */
export function stackNameOf(word: string): string {
  return word.replace(/^Pulumi\.(.+)\.yaml$/, "$1");
}

/** Reports the errors of `parseArgs` as usage errors. */
export function asUsageError<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    // The second sentence is about names that begin with a dash.
    throw new UsageError(messageOf(error).replace(/\. To specify .*$/s, ""));
  }
}

function formatOf({ format, json }: { format?: string; json?: boolean }): { markdown?: true } {
  if (format !== undefined && json) throw new UsageError("--format cannot be used with --json");
  if (format === undefined || format === "text") return {};
  if (format !== "markdown") throw new UsageError(`--format must be one of text, markdown, got "${format}"`);
  return { markdown: true };
}

function parallelOf(text: string | undefined): number {
  if (text === undefined) return 2;
  const value = Number(text);
  if (!Number.isInteger(value) || value < 1) {
    throw new UsageError(`--parallel must be 1 or more, got "${text}"`);
  }
  return value;
}

/** Returns the command that the user can run next. */
export function fleetCommand(
  verb: string,
  stacks: string[],
  { lab, folder, only }: Pick<FleetRequest, "lab" | "folder"> & Partial<Pick<FleetRequest, "only">>,
): string {
  const flags = [
    ...(only ? ["--only"] : []),
    ...(lab ? ["--lab"] : []),
    ...(folder === undefined ? [] : ["--folder", folder]),
  ];
  return orrery([verb, ...stacks, ...flags].join(" "));
}
