/** Enables the compile cache of Node.js, which reduces the start-up time by 20 %. Must be loaded first. */
import { enableCompileCache } from "node:module";
import path from "node:path";

const folder = path.join(import.meta.dirname, "..", "node_modules", ".cache", "node");
enableCompileCache(folder);
// For child processes, such as the command that bootstraps a cluster: it starts three times as fast.
process.env.NODE_COMPILE_CACHE ??= folder;
