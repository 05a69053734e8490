/** Types the commands of a page into a shell, as its reader does. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { projectFolder, toolsFolder } from "../../../src/setup/places.js";
import { nodeFlags } from "../../../tools/node-flags.ts";
import { builtPackage, testsBundle } from "../../support/built-package.ts";
import { userShell } from "../../support/package.ts";
import { labCommandsOf } from "../../support/page-commands.ts";
import { runFolder } from "../../support/run-folder.ts";
import { checkWarnings } from "./page-warnings.ts";
import { checkOutput } from "./unexpected-output.ts";

/** A reader has an identity for Git, and answers the questions of Pulumi. */
const env: NodeJS.ProcessEnv = {
  ...userShell,
  GIT_AUTHOR_NAME: "Test",
  GIT_AUTHOR_EMAIL: "test@example.net",
  GIT_COMMITTER_NAME: "Test",
  GIT_COMMITTER_EMAIL: "test@example.net",
  PULUMI_SKIP_CONFIRMATIONS: "true",
};

/** Returns a new folder of tools. It has what set-up would download, and nothing that was built for tests. */
function readersTools(): string {
  const folder = mkdtempSync(join(runFolder(), "tools-"));
  symlinkSync(join(toolsFolder(process.env), "talosctl"), join(folder, "talosctl"));
  return folder;
}

const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

/** Makes `npx orrery` and `import "orrery"` use the same code as the test. `package.test.ts` tests npm's installation. */
export const linkOrrery: (site: string) => void = testsBundle ? linkPackage : linkSources;

function linkPackage(site: string): void {
  mkdirSync(join(site, "node_modules/.bin"), { recursive: true });
  symlinkSync(builtPackage(), join(site, "node_modules/orrery"));
  symlinkSync("../orrery/tools/orrery.js", join(site, "node_modules/.bin/orrery"));
  writeFileSync(join(site, "package.json"), "{}");
}

function linkSources(site: string): void {
  const [installed, bin] = [join(site, "node_modules/orrery"), join(site, "node_modules/.bin")];
  for (const folder of [installed, bin]) mkdirSync(folder, { recursive: true });
  for (const name of ["docs", "examples", "src", "tools"]) {
    symlinkSync(join(projectFolder, name), join(installed, name));
  }
  const exports = {
    ".": "./src/program/public.ts",
    "./addon": "./src/addons/public.ts",
    "./automation": "./src/cli/automation/public.ts",
    "./compile-cache": "./tools/compile-cache.js",
  };
  writeFileSync(join(installed, "package.json"), JSON.stringify({ name: "orrery", type: "module", exports }));
  writeFileSync(join(site, "package.json"), "{}");
  // Without --folder, the sources use the stack files of their repository.
  const program = [process.execPath, ...nodeFlags, join(projectFolder, "src/cli/main.ts"), "--folder", site]
    .map(quoted)
    .join(" ");
  writeFileSync(join(bin, "orrery"), `#!/bin/sh\nORRERY_COMMAND='npx orrery' exec ${program} "$@"\n`, { mode: 0o755 });
}

/**
 * Runs commands in one shell, and returns the transcript, in which each command follows a `$`.
 * @throws AssertionError with the transcript if a command fails
 */
export async function typeCommands(cwd: string, commands: readonly string[]): Promise<string> {
  // `set -e` would ignore a failure on the left of `&&`.
  const lines = commands.map((command) => `echo ${quoted(`$ ${command}`)}\n{ ${command}\n} || exit`);
  const script = ["exec 2>&1", "set -o pipefail", ...lines].join("\n");
  const shell = spawn("bash", ["-c", script], {
    cwd,
    env: { ...env, ORRERY_TOOLS: readersTools() },
    stdio: ["ignore", "pipe", "inherit"],
  });
  const [transcript, [code]] = await Promise.all([text(shell.stdout), once(shell, "close")]);
  assert.equal(code, 0, transcript);
  checkOutput(transcript);
  return transcript;
}

/** Installs Orrery in an empty folder, and runs the commands of a page there. */
export async function followPage(page: string, folder: string): Promise<string> {
  linkOrrery(folder);
  const transcript = await typeCommands(folder, labCommandsOf(page));
  checkWarnings(page, transcript);
  return transcript;
}
