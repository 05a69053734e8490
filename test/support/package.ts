/** Installs Orrery as users do. */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { pathToFileURL } from "node:url";
import { projectFolder } from "../../src/setup/places.js";

/** The environment of a user's shell, without the variables of `npm test`, and without the developer's hosts and backend. */
export const userShell: NodeJS.ProcessEnv = Object.fromEntries(
  Object.entries(process.env).filter(
    ([name]) =>
      !/^(npm_(?!config_(registry|cache))|INIT_CWD|NODE_COMPILE_CACHE|PROXMOX_VE_|PULUMI_BACKEND_URL)/.test(name),
  ),
);

/**
 * Returns a command line of npm. It hides the Pulumi CLI, with which the install scripts of the SDKs would download plugins.
 * @param scratch folder of the test
 */
export function npmLine(scratch: string, args: string[]): string[] {
  const bin = join(scratch, "without-pulumi");
  mkdirSync(bin, { recursive: true });
  writeFileSync(join(bin, "pulumi"), "#!/bin/sh\n", { mode: 0o755 });
  // If the lock file has no URLs, `npm ci` looks up each version, and cached metadata can be older than the lock file.
  const cache = args[0] === "ci" ? [] : ["--prefer-offline"];
  return ["env", `PATH=${bin}${delimiter}${userShell.PATH}`, "npm", ...args, ...cache, "--no-audit", "--no-fund"];
}

/** Returns the arguments of npm with which the manual installs Orrery from any source. */
export function installArguments(spec: string): string[] {
  const [, words = ""] =
    /^npm (install .*) <URL>/m.exec(readFileSync(join(projectFolder, "docs/site.md"), "utf8")) ?? [];
  return [...words.split(" "), spec];
}

/** Commits the current files to a new repository, and returns its URL for npm. */
export function copyToRepository(folder: string): string {
  const git = (cwd: string, line: string) =>
    execFileSync("git", `-c user.name=Test -c user.email=test@example.net ${line}`.split(" "), {
      cwd,
      encoding: "utf8",
    });
  const files = git(projectFolder, "ls-files --cached --others --exclude-standard").trim().split("\n");
  for (const file of files.filter((each) => existsSync(join(projectFolder, each)))) {
    cpSync(join(projectFolder, file), join(folder, file));
  }
  for (const line of ["init --quiet", "add --all", "commit --quiet --message copy"]) git(folder, line);
  return `git+${pathToFileURL(folder)}`;
}
