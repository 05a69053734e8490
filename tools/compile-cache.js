/**
 * Enables the compile cache of Node.js, which reduces the start-up time by 20 %. Must be loaded first.
 * Plain `pulumi` loads this file with the user's Node.js, so it also reports one that cannot run the program.
 */
import "../src/setup/compile-cache.js";
import { exemptLoopback } from "../src/setup/network/loopback.js";
import { requireSupportedNode } from "../src/setup/node-features.js";
import { compileCacheFolder } from "../src/setup/places.js";

requireSupportedNode();

// Pulumi's SDK connects to the engine before it loads the program.
exemptLoopback();

// For child processes, such as the command that bootstraps a cluster: it starts three times as fast.
process.env.NODE_COMPILE_CACHE ??= compileCacheFolder;
