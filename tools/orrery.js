#!/usr/bin/env node
/**
 * The command `orrery`. Because this file is committed, `npx orrery` finds it in a fresh clone.
 * The package has the other files of `tools` only in `dist`, so this one cannot import them statically.
 */
import { existsSync } from "node:fs";
import path from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

const root = path.resolve(fileURLToPath(import.meta.url), "../..");

// npx sets `npm_command`. Without it, the user has put the command on the PATH.
process.env.ORRERY_COMMAND ||=
  process.env.npm_command === undefined && !process.env._?.includes("node_modules") ? "orrery" : "npx orrery";

const isInDist = existsSync(path.join(root, "src", "cli", "main.js"));
const launcher = path.join(root, isInDist || isUsedInClone() ? "" : "dist", "tools", "launch.js");
if (!existsSync(launcher)) {
  console.error(`error: ${root} is not built; run \`npm run prepare\` there, or use \`npx orrery\` inside that folder`);
  process.exit(1);
}
/** @type {typeof import("./launch.js")} */
const { cliEntry, launch } = await import(pathToFileURL(launcher).href);
await launch(cliEntry, process.argv.slice(2));

/** The sources act on the clone's stack files, so a site that links to a clone must use its `dist`. */
function isUsedInClone() {
  const project = process.env.npm_config_local_prefix;
  const isInside = project ? project === root : `${process.cwd()}${path.sep}`.startsWith(`${root}${path.sep}`);
  return isInside && existsSync(path.join(root, "src", "cli", "main.ts"));
}
