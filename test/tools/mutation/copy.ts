/** The copy of the checkout that Stryker mutates, and the installation of Stryker, which the project does not depend on. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { npmCommand } from "../../../src/setup/npm.ts";
import { projectFolder, toolsFolder } from "../../../src/setup/places.js";

/** Installs the packages of `stryker/package-lock.json` among the tools, unless they are there. Returns their folder. */
export function installStryker(): string {
  const source = join(import.meta.dirname, "stryker");
  const lock = readFileSync(join(source, "package-lock.json"));
  const hash = createHash("sha256").update(lock).digest("hex").slice(0, 12);
  const folder = join(toolsFolder(process.env), "test", `stryker-${hash}`);
  const mark = join(folder, "installed");
  if (!existsSync(mark)) {
    cpSync(source, folder, { recursive: true });
    const npm = npmCommand(process.env);
    const options = ["--prefix=.", "--ignore-scripts", "--include=dev", "--no-audit", "--no-fund"];
    execFileSync(npm.file, [...npm.args, "ci", ...options], { cwd: folder, stdio: "inherit" });
    writeFileSync(mark, "");
  }
  return join(folder, "node_modules");
}

/** Copies the files that Git does not ignore, and links the installed packages, with Stryker's version of Mocha. */
export function copyProject(target: string, strykerPackages: string): void {
  for (const file of [...gitFiles("ls-files"), ...newFiles()]) {
    if (existsSync(join(projectFolder, file))) cpSync(join(projectFolder, file), join(target, file));
  }
  const packages = join(projectFolder, "node_modules");
  mkdirSync(join(target, "node_modules"));
  for (const name of readdirSync(packages)) {
    symlinkSync(join(name === "mocha" ? strykerPackages : packages, name), join(target, "node_modules", name));
  }
}

/** Returns the files that differ from a commit, including uncommitted changes. */
export function changedSince(commit: string): string[] {
  return [...gitFiles("diff", "--name-only", "--relative", "--end-of-options", commit, "--"), ...newFiles()];
}

function newFiles(): string[] {
  return gitFiles("ls-files", "--others", "--exclude-standard");
}

function gitFiles(command: string, ...args: string[]): string[] {
  const output = execFileSync("git", [command, "-z", ...args], { cwd: projectFolder, encoding: "utf8", stdio: "pipe" });
  return output.split("\0").filter(Boolean);
}
