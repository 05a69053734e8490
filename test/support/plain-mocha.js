/**
 * Makes `npx mocha` work like the npm scripts. Without files, it runs `npm test`. With a Node.js that cannot run
 * Orrery, it starts Mocha again with the one that set-up installs. Mocha loads this file first.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import path from "node:path";
import { loadOptions } from "mocha/lib/cli/options.cjs";
import { inTests } from "../../src/setup/in-tests.js";
import { isSupportedNode } from "../../src/setup/node-features.js";
import { npmCommand } from "../../src/setup/npm.js";
import { projectFolder } from "../../src/setup/places.js";

const [, program = "", ...args] = process.argv;

// Mocha's workers and the extensions of editors also load this file.
if (!process.env[inTests] && /^mocha(\.js)?$/.test(path.basename(program))) {
  const npm = npmCommand(process.env);
  if (loadOptions(args)._.length === 0) await runInstead(npm.file, [...npm.args, "test", "--", ...args]);
  if (!isSupportedNode()) {
    await runInstead(process.execPath, [
      path.join(projectFolder, "tools/run.js"),
      "node_modules/mocha/bin/mocha.js",
      ...args,
    ]);
  }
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
