import { sep } from "node:path";

/** True if Orrery runs as a dependency of a site, and false in its own repository. */
export const isInstalled: boolean = import.meta.dirname.includes(`${sep}node_modules${sep}`);

/** A variable, so that it also applies to the commands that the engine starts. */
const labHints = "ORRERY_LAB_HINTS";

/** Command lines that have `--lab` already, or do not accept it at their end. */
const withoutLab = /^(init|exec|start|render|secrets|stages|completion)\b|--(lab|help)\b/;

/**
 * Returns a command line of the fleet program as the user calls it: `npx orrery up luna` or `npm run fleet -- up luna`.
 * Only for messages: the result must not become part of a resource or of a generated file.
 */
export function orrery(words = "", env: NodeJS.ProcessEnv = process.env): string {
  const name = env.ORRERY_COMMAND || (isInstalled ? "npx orrery" : "npm run fleet --");
  const needsLab = env[labHints] !== undefined && words !== "" && !withoutLab.test(words);
  return [name, words, needsLab ? "--lab" : ""].filter(Boolean).join(" ");
}

/** Adds `--lab` to all later command lines in messages, because the same line without it would change real clusters. */
export function keepLabInHints(env: NodeJS.ProcessEnv = process.env): void {
  env[labHints] = "1";
  // A shell that `exec` has started has this variable, and `exec` without `--lab` uses the real backend.
  delete env[execHints];
}

/** Has the names of the tools that the user's shell lacks, or that need the settings of the site. */
const execHints = "ORRERY_EXEC_HINTS";

/** Returns a tool as the user calls it: `pulumi` or `npx orrery exec pulumi`. Only for messages, like {@link orrery}. */
export function cli(tool: "pulumi" | "kubectl" | "talosctl", env: NodeJS.ProcessEnv = process.env): string {
  return env[execHints]?.split(",").includes(tool) ? orrery(`exec ${tool}`, env) : tool;
}

export function useExecInHints(tools: string[], env: NodeJS.ProcessEnv = process.env): void {
  env[execHints] = tools.join(",");
}
