/**
 * Enables the compile cache of Node.js, which reduces the start-up time by 20 %. Must be loaded first.
 * Plain `pulumi` loads this file with the user's Node.js, so it also reports a version that is too old for the program.
 */
import module from "node:module";
import path from "node:path";
import { isAtLeast, oldestNode } from "./setup/versions.js";

if (!isAtLeast(process.versions.node, oldestNode)) {
  const orrery = import.meta.url.includes("/node_modules/") ? "npx orrery" : "npm run fleet --";
  console.error(
    `error: Node.js ${process.versions.node} is too old for this program; ` +
      `put \`${orrery} exec\` before the pulumi command, or install Node.js 22.19 or newer`,
  );
  process.exit(1);
}

const folder = path.join(import.meta.dirname, "..", "node_modules", ".cache", "node");
module.enableCompileCache(folder);
// For child processes, such as the command that bootstraps a cluster: it starts three times as fast.
process.env.NODE_COMPILE_CACHE ??= folder;
