/**
 * Builds the commands that messages suggest. They fit the lab, the folder and the user's own program. Only for messages:
 * a command must not become part of a resource or of a generated file.
 */
import { sep } from "node:path";
import { hasArguments, hintedSite, hintedStack, invocation, isAboutOtherStack } from "./hint-context.ts";
import { programClusters } from "./program-clusters.ts";

/** True if Orrery runs as a dependency of a site, and false in its own repository. */
export const isInstalled: boolean = import.meta.dirname.includes(`${sep}node_modules${sep}`);

export const programCommandsPage = "docs/pulumi.md#commands-for-a-cluster-defined-in-code";

type Tool = "pulumi" | "kubectl" | "talosctl";

interface HintOptions {
  /** @default as in the user's command */
  lab?: boolean;
  /** Whether Kubernetes is known to answer. Without it, `pulumi refresh` of all resources fails. @default false */
  isRunning?: boolean;
}

const withoutLab = ["start", "secrets", "stages", "completion"];
const withoutFolder = ["completion"];

/** Commands that run the program. Only Pulumi can run every program with a `Cluster`, such as an inline one. */
const pulumiVerbs = ["up", "preview", "destroy"];

/** Commands that edit a cluster's stack file. They cannot edit a cluster that is defined in code. */
const editingVerbs = ["import", "upgrade"];

/** Returns the Orrery CLI as the user calls it: `npx orrery`, or `orrery` if it is on the PATH. */
export function commandName(): string {
  return process.env.ORRERY_COMMAND || "npx orrery";
}

/**
 * Returns a command of the Orrery CLI, or those of Pulumi that do the same for a `Cluster` with arguments.
 * @param words the whole command without `--lab` and `--folder`, with its names before its options: `up luna --refresh`
 */
export function orrery(words: string, options: HintOptions = {}): string {
  const [verb = "", ...given] = words.split(" ");
  if (!pulumiVerbs.includes(verb)) return commandLine(words, options);
  // The stack `sol` deploys its downstream cluster `sol/media`.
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

/** Returns whether a program defines a cluster, and this command has not found that it can run that program. */
function needsPulumi(stack: string): boolean {
  return hasArguments(stack) && !programClusters(hintedSite()?.folder ?? ".").has(stack);
}

/**
 * Returns an Orrery command in backticks that plans the cluster and has no equivalent in Pulumi. If the command cannot
 * edit a cluster that is defined in code, a note tells the user to move the settings to the stack file first.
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

/** Returns the command in backticks that deploys what a refresh finds, for the stack that hints are about. */
export function upWithRefresh(options: HintOptions = {}): string {
  return `\`${orrery(`up ${hintedStack()} --refresh`, options)}\``;
}

/** Returns the command that deploys another stack, for users who may only use Pulumi. */
export function deployCommand(stack: string): string {
  return invocation()?.lab ? orrery(`up ${stack}`) : `${cliWithoutStack("pulumi")} up -s ${stack}`;
}

/**
 * Returns a tool that acts on a stack or its cluster: `npx orrery exec --stack luna kubectl`. In the user's shell, the
 * tool can be missing or use another cluster.
 * @param stack @default the one that hints are about
 */
export function cli(tool: Tool, stack?: string): string {
  const called = invocation();
  if (!called && !isAboutOtherStack()) return tool;
  // A command for a cluster can also deploy `shared`.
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
 * Marks a command that the lab does not simulate. There, it gets a comment, and can't reach a real host if it is copied.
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

/** Keeps `--lab` and `--folder`, because the same line without them would change other clusters. */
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
