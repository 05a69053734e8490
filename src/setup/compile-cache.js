/**
 * Keeps compiled code between runs, for the files that are loaded after this one. Does nothing if the process already has a
 * cache, or if the folder is read-only.
 */
import module from "node:module";
import path from "node:path";
import { compileCacheFolder } from "./places.js";

// Pulumi's runner changes a V8 flag after it has started. V8 then rejects the code that other processes have cached, and
// they reject the runner's, so in a shared folder each would overwrite the other's entries.
const isRunner = process.argv[1]?.includes("@pulumi");

// An old Node.js has no compile cache, and must get as far as the version check.
module.enableCompileCache?.(isRunner ? path.join(compileCacheFolder, "pulumi") : compileCacheFolder);
