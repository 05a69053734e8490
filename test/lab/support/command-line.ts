import assert from "node:assert/strict";
import { resolve } from "node:path";
import { run } from "../../../machines/tools/run-tool.ts";
import type { TestSite } from "./site.ts";

const root = resolve(import.meta.dirname, "../../..");

/** Runs the fleet program in the lab as a process, asserts its exit code, and returns its JSON. */
export async function runCommand({ folder }: TestSite, expected: number, ...words: string[]) {
  const args = ["tools/run.js", "fleet/main.ts", ...words, "--lab", "--json", "--folder", folder];
  const { code, stdout, stderr } = await run(process.execPath, args, { cwd: root, timeoutSeconds: 600 });
  assert.equal(code, expected, stdout + stderr);
  return JSON.parse(stdout);
}
