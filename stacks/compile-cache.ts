/**
 * Keeps compiled code between runs of a site's program, in the same folder as the command `orrery`. Node.js compiles ES
 * modules before it runs the first one, so this applies to CommonJS packages, such as the SDKs, and to the add-ons.
 * Does nothing if `Pulumi.yaml` has enabled the cache earlier, with `orrery/compile-cache`, or if the folder is read-only.
 */
import { enableCompileCache } from "node:module";
import { join } from "node:path";

enableCompileCache(join(import.meta.dirname, "..", "node_modules", ".cache", "node"));
