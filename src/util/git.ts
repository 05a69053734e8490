/**
 * Runs Git with the user's credentials, proxies, URL rewrites, hooks and signing, but without the settings that change
 * which repository it uses, or the content of files and output.
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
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
const ownRepositoryOptions: readonly string[] = configOptions(
  "core.autocrlf=false",
  "core.attributesFile=/dev/null",
  "core.excludesFile=/dev/null",
);

export function configOptions(...settings: string[]): string[] {
  return settings.flatMap((setting) => ["-c", setting]);
}

/** Returns variables that replace the user's and the system's settings. Git ignores them before version 2.31. */
export function configVariables(settings: readonly { key: string; value: string }[]): NodeJS.ProcessEnv {
  const pairs = settings.flatMap(({ key, value }, index) => [
    [`GIT_CONFIG_KEY_${index}`, key],
    [`GIT_CONFIG_VALUE_${index}`, value],
  ]);
  const others = { GIT_CONFIG_GLOBAL: "/dev/null", GIT_CONFIG_SYSTEM: "/dev/null", GIT_CONFIG_PARAMETERS: undefined };
  return { ...others, GIT_CONFIG_COUNT: String(settings.length), ...Object.fromEntries(pairs) };
}

/** Returns the environment for a repository that Orrery has created. */
function ownRepositoryEnvironment(): NodeJS.ProcessEnv {
  return { ...environmentWithout(locations, preferences), GIT_ATTR_NOSYSTEM: "1" };
}

/** Runs Git in a temporary clone, without a terminal. @param options `env` has additional variables */
export function gitInClone(folder: string, args: string[], options: RunOptions = {}): Promise<ToolResult> {
  const place = [`--git-dir=${resolve(folder, ".git")}`, `--work-tree=${resolve(folder)}`];
  // Links become plain files, so that no write leaves the clone.
  const settings = [...configOptions("core.symlinks=false"), ...ownRepositoryOptions];
  // Git's messages must be in English, because callers parse them.
  const env = { ...ownRepositoryEnvironment(), LANGUAGE: "en", GIT_TERMINAL_PROMPT: "0", ...options.env };
  return run("git", [...place, ...settings, ...args], {
    ...options,
    cwd: options.cwd ?? folder,
    env,
    isDetached: true,
    endsChildren: true,
  });
}

/**
 * Runs a local command without hooks, for callers that cannot await it. The arguments name the repository.
 * @throws Error if Git fails
 */
export function gitSync(args: string[], input = ""): Buffer {
  return execFileSync("git", [...ownRepositoryOptions, ...configOptions("core.hooksPath=/dev/null"), ...args], {
    input,
    env: ownRepositoryEnvironment(),
    stdio: "pipe",
    maxBuffer: 64 * 1024 * 1024,
  });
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
