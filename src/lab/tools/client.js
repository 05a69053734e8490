/**
 * Runs a command-line tool without a running lab: `node client.js <tool> [arguments]` opens the lab's folder itself.
 * It is JavaScript because it checks the version of Node.js.
 */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { nodeProblem } from "../../setup/node-features.js";
import { siteFolder } from "../../setup/places.js";
import { isOffline, realTalosctl } from "./offline.js";

/** @typedef {import("./tool.ts").ToolResult} ToolResult */

const [tool = "", ...args] = process.argv.slice(2);
const { stdout, stderr, code } = await run();
process.stdout.write(stdout);
process.stderr.write(stderr);
process.exitCode = code;

/** @returns {Promise<ToolResult> | ToolResult} */
function run() {
  const folder = process.env.ORRERY_LAB_FOLDER ?? join(siteFolder() ?? ".", ".orrery", "lab");
  if (tool === "talosctl" && isOffline(args)) {
    const real = realTalosctl(process.env, folder);
    return "file" in real ? replaceBy(real.file, args) : failed(127, real.problem);
  }
  if (!existsSync(join(folder, "world.json"))) {
    return failed(125, `${tool}: no lab in ${folder}; deploy one with "npx orrery start"\n`);
  }
  const problem = nodeProblem();
  return problem ? failed(125, `${tool}: ${problem}\n`) : openFolder(folder);
}

/**
 * @param {string} folder
 * @returns {Promise<ToolResult>}
 */
async function openFolder(folder) {
  const { callInFolder } = await import("./folder.ts");
  const { gather, placeFiles } = await import("./gather.ts");
  const cwd = process.cwd();
  const result = await callInFolder(folder, tool, gather({ args, env: process.env, cwd }));
  placeFiles(result, cwd);
  return result;
}

/**
 * @param {string} file
 * @param {string[]} given
 * @returns {ToolResult}
 */
function replaceBy(file, given) {
  return failed(spawnSync(file, given, { stdio: "inherit" }).status ?? 1, "");
}

/**
 * @param {number} exitCode
 * @param {string} message
 * @returns {ToolResult}
 */
function failed(exitCode, message) {
  return { stdout: "", stderr: message, code: exitCode };
}
