import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { resolve } from "node:path";
import type { TestSite } from "./site.ts";

/** Runs the fleet program in the lab as a process, asserts its exit code, and returns its JSON. */
export function runCommand({ folder }: TestSite, code: number, ...words: string[]) {
  const args = ["tools/run.js", "fleet/main.ts", ...words, "--lab", "--json", "--folder", folder];
  const cwd = resolve(import.meta.dirname, "../../..");
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: "utf8" });
  assert.equal(status, code, stdout + stderr);
  return JSON.parse(stdout);
}
