import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { testedFile } from "../../support/built-package.ts";
import { runInLab } from "./lab-command.ts";
import type { TestSite } from "./site.ts";
import { checkOutput } from "./unexpected-output.ts";

/** Runs a command of the Orrery CLI in the lab, asserts its exit code, and returns its JSON. */
export async function runCommand({ folder }: TestSite, expected: number, ...words: string[]) {
  const { code, stdout, stderr } = await runInLab(folder, [...words, "--json"]);
  assert.equal(code, expected, stdout + stderr);
  return JSON.parse(stdout);
}

/**
 * Runs the Orrery CLI in the lab, and kills it with its engine as soon as it has reached a step.
 * @returns its exit code; null if it was killed
 */
export async function runUntil({ folder }: TestSite, words: string[], isReached: (output: string) => boolean) {
  const args = [testedFile("src/cli/main.ts"), ...words, "--lab", "--folder", folder];
  // Other tests save time without checkpoints, but users have them.
  const env = { ...process.env, PULUMI_SKIP_CHECKPOINTS: "false" };
  const child = spawn(process.execPath, args, { detached: true, env });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  const watch = setInterval(() => {
    if (!child.pid || child.exitCode !== null || !isReached(output)) return;
    clearInterval(watch);
    process.kill(-child.pid, "SIGKILL");
  }, 100);
  const [code] = await once(child, "close").finally(() => clearInterval(watch));
  checkOutput(output);
  return { code: code as number | null, output };
}
