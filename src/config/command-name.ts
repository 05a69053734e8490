/**
 * Builds the commands that error messages and hints suggest. They repeat the user's `--lab` and `--folder`, and use the
 * Pulumi CLI where the user's own program defines the cluster. Use them only in messages: they depend on how Orrery was
 * called, so they must not become part of a resource or of a generated file.
 */
import { sep } from "node:path";
import { hasArguments, hintedSite, hintedStack, invocation, isAboutOtherStack } from "./hint-context.ts";
import { programClusters } from "./program-clusters.ts";

/** True if Orrery runs as a dependency of a site, and false in its own repository. */
export const isInstalled: boolean = import.meta.dirname.includes(`${sep}node_modules${sep}`);

export const programCommandsPage = "docs/pulumi.md#commands-for-a-cluster-defined-in-code";

type Tool = "pulumi" | "kubectl" | "talosctl";

interface HintOptions {
  /** Whether the suggested command has `--lab`. @default as in the user's command */
  lab?: boolean;
  /**
   * Whether Kubernetes is known to answer. If not, the suggested `pulumi refresh` only targets Proxmox VE, because a
   * refresh of all resources would fail. @default false
   */
  isRunning?: boolean;
}

const withoutLab = ["start", "secrets", "stages", "completion"];
const withoutFolder = ["completion"];

/**
 * Orrery commands that the Pulumi CLI also has. Hints fall back to Pulumi for them, because Orrery cannot run every
 * program that creates a `Cluster`, such as an inline program.
 */
const pulumiVerbs = ["up", "preview", "destroy"];

/** Commands that edit a cluster's stack file. They cannot edit a cluster that is defined in code. */
const editingVerbs = ["import", "upgrade"];

/** Returns the Orrery CLI as the user calls it: `npx orrery`, or `orrery` if it is on the PATH. */
export function commandName(): string {
  return process.env.ORRERY_COMMAND || "npx orrery";
}

/**
 * Returns a command of the Orrery CLI. For a cluster that is defined in a program which Orrery has not read, it returns
 * the equivalent Pulumi commands.
 * @param words the whole command without `--lab` and `--folder`, with its names before its options: `up luna --refresh`
 */
export function orrery(words: string, options: HintOptions = {}): string {
  const [verb = "", ...given] = words.split(" ");
  if (!pulumiVerbs.includes(verb)) return commandLine(words, options);
  // A downstream cluster such as `sol/media` is deployed by the stack `sol`, so the command names that stack.
  const rest = given.map((word, index) => (index === 0 ? word.replace(/\/.*/, "") : word));
  const names = rest.filter((_, index) => !rest.slice(0, index + 1).some((word) => word.startsWith("-")));
  const flags = rest.slice(names.length);
  const ofPrograms = (names.length === 0 ? [hintedStack()] : names).filter(needsPulumi);
  if (ofPrograms.length === 0) return commandLine([verb, ...rest].join(" "), options);
  const ofFiles = names.filter((name) => !ofPrograms.includes(name));
  return [
    ...(ofFiles.length > 0 ? [commandLine([verb, ...ofFiles, ...flags].join(" "), options)] : []),
    ...ofPrograms.flatMap((stack) => pulumiCommands(verb, stack, flags.includes("--refresh"), options)),
  ].join(" && ");
}

/**
 * Returns whether a hint must use Pulumi: the cluster is defined in the user's program, and the running Orrery command
 * has not read it from there.
 */
function needsPulumi(stack: string): boolean {
  return hasArguments(stack) && !programClusters(hintedSite()?.folder ?? ".").has(stack);
}

/**
 * Returns an Orrery command in backticks, never its Pulumi equivalent. If the command edits the stack file but the
 * cluster is defined in code, a note tells the user to move the settings to the stack file first.
 */
export function stackFileCommand(words: string, stack?: string): string {
  const first = ` (first move the arguments of Cluster to the stack file: ${programCommandsPage})`;
  const needsFile = editingVerbs.includes(words.split(" ")[0] ?? "") && hasArguments(stack);
  return `\`${commandLine(words)}\`${needsFile ? first : ""}`;
}

/** Returns the hint for a state that only `orrery up` can correct, because `pulumi up` edits no state. */
export function correctionHint(stack: string): string {
  return `run ${stackFileCommand(`up ${stack}`, stack)}, which corrects the state`;
}

/** Returns `up --refresh` in backticks, for the stack that the current message is about. */
export function upWithRefresh(options: HintOptions = {}): string {
  return `\`${orrery(`up ${hintedStack()} --refresh`, options)}\``;
}

/** Returns the command that deploys another stack, for users who may only use Pulumi. */
export function deployCommand(stack: string): string {
  return invocation()?.lab ? orrery(`up ${stack}`) : `${cliWithoutStack("pulumi")} up -s ${stack}`;
}

/**
 * Returns the start of a command that runs a tool on a stack or its cluster: `npx orrery exec --stack luna kubectl`. It
 * uses `exec`, because the user's shell can lack the tool or point to another cluster. Users of the Pulumi CLI get the
 * plain tool, unless the message is about another stack.
 * @param stack @default the one that hints are about
 */
export function cli(tool: Tool, stack?: string): string {
  const called = invocation();
  if (!called && !isAboutOtherStack()) return tool;
  // Without a known stack, kubectl and talosctl fall back to the cluster on the user's command line. Pulumi does not,
  // because a command for a cluster can also deploy `shared`, so the message can be about either stack.
  const name = stack ?? hintedStack(tool === "pulumi" ? undefined : called?.cluster);
  return `${commandLine(`exec --stack ${name}`)} ${tool}`;
}

/** Like {@link cli}, for a downstream cluster. It always uses `exec`, because the tool alone would reach another cluster. */
export function downstreamCli(tool: Tool, cluster: string): string {
  return `${commandLine(`exec --stack ${cluster}`)} ${tool}`;
}

/** Like {@link cli}, for a command that names its stack or its credentials, or needs none. */
export function cliWithoutStack(tool: Tool): string {
  const { lab, folder, execTools } = invocation() ?? {};
  return lab || folder !== undefined || execTools?.includes(tool) ? `${commandLine("exec")} ${tool}` : tool;
}

/** Returns Proxmox VE's `qm`. In the lab, that is the simulated one, because a real VM can have the same ID. */
export function qm(): string {
  return invocation()?.lab ? `${commandLine("exec")} qm` : "qm";
}

/**
 * Adapts a command that the lab does not simulate. With `--lab`, the result runs through `exec`, so that it can't reach
 * a real host if it is copied, and ends with `# needs a real cluster`. Otherwise, the command is unchanged.
 * @param command a whole line, such as `pvesm status`, or one that starts with {@link cli}
 */
export function needsRealCluster(command: string): string {
  if (!invocation()?.lab) return command;
  const exec = command.startsWith(`${commandName()} `) ? "" : `${commandLine("exec")} `;
  return `${exec}${command} # needs a real cluster`;
}

/** Returns the hint for a user who lacks credentials, and may have no hosts at all. */
export function labHint(): string {
  return `to use simulated hosts, add --lab, or run pulumi with \`${commandLine("exec", { lab: true })}\``;
}

/** Returns where the user changes the settings of the cluster that hints are about. */
export function settingsPlace(): string {
  return hasArguments() ? "your program" : "the stack file";
}

/** Returns an Orrery command with the user's `--lab` and `--folder`, without which it would change other clusters. */
function commandLine(words: string, { lab = invocation()?.lab }: HintOptions = {}): string {
  const [verb = ""] = words.split(" ");
  const folder = invocation()?.folder;
  return [
    commandName(),
    words,
    ...(lab && !withoutLab.includes(verb) ? ["--lab"] : []),
    ...(folder !== undefined && !withoutFolder.includes(verb) ? ["--folder", folder] : []),
  ].join(" ");
}

function pulumiCommands(verb: string, stack: string, refresh: boolean, { isRunning }: HintOptions): string[] {
  const pulumi = cliWithoutStack("pulumi");
  const command = `${pulumi} ${verb} -s ${stack}`;
  if (verb === "destroy") return [`${command} --run-program`];
  if (!refresh) return [command];
  if (verb === "preview") return [`${command} --refresh`];
  return [`${pulumi} refresh -s ${stack}${isRunning ? "" : " --target '**$proxmoxve:**'"}`, command];
}
