/** Hints for a cluster that a program defines with arguments. It has no settings in a stack file, and `pulumi` deploys it. */
import { cli, orrery } from "./command-name.ts";

export const programCommandsPage = "docs/site.md#commands-for-a-cluster-with-arguments";

/** The folder is one word of a shell command, which can be in quotes. */
const folderOption = / --folder (?:'[^']*'|\\'|[^\s`;,'])+/;

const correctsState = ", which corrects the state";

/** Returns the hint for a state that only `orrery up` can correct, because `pulumi up` edits no state. */
export function correctionHint(stack: string): string {
  return `run \`${orrery(`up ${stack}`)}\`${correctsState}`;
}

/**
 * Rewrites the hints of a message that name the cluster's stack file, or a command that needs this file.
 * @param isRunning whether Kubernetes is known to answer. Without it, a refresh of all resources fails
 */
export function withProgramHints(message: string, stack: string, isRunning = false): string {
  const [, named] = new RegExp(`${literal(orrery())} (replace|upgrade|render)\\b`).exec(message) ?? [];
  const planning = message.includes(correctionHint(stack)) ? "up" : named;
  const note =
    planning && !message.includes(programCommandsPage)
      ? `; \`${planning}\` cannot read the arguments of Cluster, so see ${programCommandsPage} first`
      : "";
  return withPulumiCommands(`${message}${note}`, stack, isRunning)
    .replaceAll("inside orrery:cluster in the stack file", "in the arguments of Cluster")
    .replaceAll(`Pulumi.${stack}.yaml: orrery:cluster.`, "arguments of Cluster: ")
    .replace(/(?<!folder of |orrery:shared in )\bthe (current )?stack file\b(?! of | requires )/g, "your $1program");
}

/** Only rewrites the commands that name the stack, so the message can also be about other clusters. */
export function withPulumiCommands(message: string, stack: string, isRunning = false): string {
  const flags = `(?: --(?:only|refresh|lab)|${folderOption.source})*`;
  const command = new RegExp(`${literal(orrery())} (up|preview|destroy) ${literal(stack)}(?![\\w-])(${flags})`, "g");
  const target = isRunning ? "" : " --target '**$proxmoxve:**'";
  return message.replace(command, (line, verb: string, options: string, offset: number) => {
    // The same line with `pulumi` would change the real cluster.
    if (options.includes("--lab")) return line;
    if (message.startsWith(`\`${correctsState}`, offset + line.length)) return line;
    const [folder] = options.match(folderOption) ?? [];
    const pulumi = folder ? orrery(`exec${folder} pulumi`) : cli("pulumi");
    const refresh = options.includes("--refresh") ? `${pulumi} refresh -s ${stack}${target} && ` : "";
    return `${refresh}${pulumi} ${verb} -s ${stack}${verb === "destroy" ? " --run-program" : ""}`;
  });
}

function literal(text: string): string {
  return text.replace(/[^\w ]/g, "\\$&");
}
