/**
 * Makes `npx mocha` work like the npm scripts. Without files, it runs `npm test`. Mocha loads this file first.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import path from "node:path";
import { loadOptions } from "mocha/lib/cli/options.cjs";
import { requireSupportedNode } from "../../src/setup/node-features.js";

requireSupportedNode();
const { inTests } = await import("../../src/setup/in-tests.ts");
const { npmCommand } = await import("../../src/setup/npm.ts");

const [, program = "", ...args] = process.argv;

// Mocha's workers and the extensions of editors also load this file.
if (!process.env[inTests] && /^mocha(\.js)?$/.test(path.basename(program))) {
  const npm = npmCommand(process.env);
  if (loadOptions(args)._.length === 0) await runInstead(npm.file, [...npm.args, "test", "--", ...args]);
}

/**
 * @param {string} file
 * @param {string[]} words
 */
async function runInstead(file, words) {
  const child = spawn(file, words, { stdio: "inherit" });
  // A terminal also sends Ctrl-C to the child.
  process.on("SIGINT", () => {}).on("SIGTERM", () => child.kill());
  const [code] = await once(child, "close");
  process.exit(code ?? 1);
}
