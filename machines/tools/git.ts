/**
 * Runs Git with the user's credentials, proxies, URL rewrites, hooks and signing, but without the settings that change
 * which repository it uses, or the content of files and output.
 */
import { existsSync, mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type RunOptions, run, type ToolResult, toolEnvironment } from "./run-tool.ts";

/**
 * Variables that locate the parts of a repository. Git sets them for its hooks, and `--git-dir` only overrides the first.
 * Source: `git rev-parse --local-env-vars`, and githooks(5).
 */
const locations =
  /^GIT_(DIR|COMMON_DIR|(IMPLICIT_)?WORK_TREE|(INDEX|GRAFT|SHALLOW)_FILE|OBJECT_DIRECTORY|ALTERNATE_OBJECT_DIRECTORIES|QUARANTINE_PATH|NAMESPACE)$/;

/** With `GIT_CONFIG`, `git config` reads another file than all other commands. */
const preferences = /^GIT_(\w+_PATHSPECS|ATTR_SOURCE|CONFIG)$/;

/** Options for a repository that Orrery has created. */
export const ownRepositoryOptions: readonly string[] = configOptions(
  "core.autocrlf=false",
  "core.attributesFile=/dev/null",
  "core.excludesFile=/dev/null",
);

export function configOptions(...settings: string[]): string[] {
  return settings.flatMap((setting) => ["-c", setting]);
}

/** Returns the environment for a repository that Orrery has created. */
export function ownRepositoryEnvironment(): NodeJS.ProcessEnv {
  return { ...environmentWithout(locations, preferences), GIT_ATTR_NOSYSTEM: "1" };
}

/** Runs Git in a temporary clone. @param options `env` has additional variables */
export function gitInClone(folder: string, args: string[], options: RunOptions = {}): Promise<ToolResult> {
  // Links become plain files, so that no write leaves the clone.
  const place = ["--git-dir=.git", "--work-tree=.", ...configOptions("core.symlinks=false")];
  const env = { ...ownRepositoryEnvironment(), ...options.env };
  return run("git", [...place, ...ownRepositoryOptions, ...args], { ...options, cwd: folder, env });
}

/** Keeps the line endings of the commits in a clone, whatever `core.eol` and the files `.gitattributes` set. */
export function keepLineEndings(clone: string): void {
  mkdirSync(join(clone, ".git/info"), { recursive: true });
  writeFileSync(join(clone, ".git/info/attributes"), "* -text\n");
}

/** Runs a command that reads the user's checkout. Its attributes and line endings apply. */
export function gitInSite(folder: string, args: string[]): Promise<ToolResult> {
  const settings = configOptions("i18n.logOutputEncoding=UTF-8", "log.showRoot=true", "log.showSignature=false");
  const env = hasGitFolder(folder) ? environmentWithout(locations, preferences) : environmentWithout(preferences);
  return run("git", ["-C", folder, "--no-optional-locks", ...settings, ...args], { env });
}

/** Returns whether {@link gitInSite} can find a repository, without starting Git. */
export function hasRepository(folder: string): boolean {
  return Boolean(process.env.GIT_DIR) || hasGitFolder(folder);
}

/** Searches a folder and its parents for `.git`, up to `GIT_WORK_TREE`. Without one, a checkout needs `GIT_DIR`. */
function hasGitFolder(folder: string): boolean {
  if (!existsSync(folder)) return false;
  const { GIT_WORK_TREE: tree = "" } = process.env;
  const top = existsSync(tree) ? realpathSync(tree) : undefined;
  for (let current = realpathSync(folder); ; current = dirname(current)) {
    if (existsSync(join(current, ".git"))) return true;
    if (current === top || current === dirname(current)) return false;
  }
}

function environmentWithout(...patterns: RegExp[]): NodeJS.ProcessEnv {
  const kept = Object.entries(toolEnvironment()).filter(([name]) => !patterns.some((each) => each.test(name)));
  return Object.fromEntries(kept);
}
