/**
 * `node test/tools/old-node.ts <clone> <folder>` checks that each way to start Orrery stops with one error, if the folder is
 * the whole PATH and has an old Node.js. `.ci/run` installs that Node.js.
 */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";

const [cwd, PATH] = process.argv.slice(2);
const options = { cwd, env: { ...process.env, PATH }, encoding: "utf8" } as const;
const version = execFileSync("node", ["--print", "process.versions.node"], options).trim();
const expected = `error: Orrery needs Node.js 26 or newer, and this is ${version}; install Node.js 26 from nodejs.org`;

// The last line is how Pulumi's language host starts Node.js.
for (const line of ["npm start", "npx orrery --version", "node --import=./tools/compile-cache.js index.ts"]) {
  const [file = "", ...args] = line.split(" ");
  const { status, stderr } = spawnSync(file, args, options);
  // npm also warns about this Node.js.
  const lines = stderr.split("\n").filter((text) => text !== "" && !text.startsWith("npm "));
  assert.deepEqual({ line, status, lines }, { line, status: 1, lines: [expected] });
}
