/**
 * Messages suggest commands such as `kubectl uncordon lunawk01`. In the user's shell, the tool can be missing or use another
 * cluster, so a command that has printed such a hint ends with a line that says how to run it.
 */
import { cli } from "../../config/command-name.ts";
import { either } from "../../config/suggest.ts";
import { siteFolder } from "../../tools/setup/places.js";
import { fleetCommand, type ProjectRequest } from "./arguments.ts";

/** Unlike a sentence about a tool, a command is in backticks, or has an option or a placeholder. */
const clusterCommand = /(?<=`)(kubectl|talosctl) |(?<= )(?<!exec )(kubectl|talosctl)( [\w.,/-]+){0,3} [-<]/g;
const stackCommand = /(?<![\w!/-]|exec )(pulumi) (up|preview|refresh|destroy|stack|state|cancel)\b/g;

const printed = new Set<string>();

/** Returns the tools of the commands that a text suggests, unless they name their credentials. */
export function toolsIn(text: string): string[] {
  const rest = text.replace(/\w+ --(kube|talos)config /g, "");
  return [...rest.matchAll(clusterCommand), ...rest.matchAll(stackCommand)].map(([command]) =>
    command.replace(/ .*/, ""),
  );
}

/** Records the hints in a text for the user, and returns the text. */
export function recordHints(text: string): string {
  for (const tool of toolsIn(text)) printed.add(tool);
  return text;
}

export function printError(text: string): void {
  process.stderr.write(recordHints(text));
}

/** Returns the only stack that hints can be about, or a placeholder. A command for a cluster can also deploy `shared`. */
export function stackOfHints(tools: string[], clusters: string[], names: string[]): string {
  const named = clusters.filter((stack) => names.includes(stack));
  const [first, second] = named.length > 0 ? named : clusters;
  return first && !second && !tools.includes("pulumi") ? first : "<stack>";
}

/** Returns the closing line; empty if no hint needs one. @param names arguments of the command */
export async function toolNote({ lab, folder }: ProjectRequest, names: string[]): Promise<string> {
  const tools = [...printed].filter((tool) => tool !== "pulumi" || lab || cli(tool) !== tool);
  if (tools.length === 0) return "";
  const { clusterStacksIn } = await import("../../config/load.ts");
  const stack = stackOfHints(tools, clusterStacksIn(folder ?? siteFolder() ?? "."), names);
  const exec = fleetCommand("exec", ["--stack", stack], { lab, folder });
  return `\nto run a ${either(tools)} command from above, put this before it: ${exec}\n`;
}
