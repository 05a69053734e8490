import { enableCompileCache } from "node:module";
import { dispatch } from "./dispatch/dispatch.ts";

// Caches compiled code between runs. Only affects modules that are loaded later, which is most of the program.
enableCompileCache();

// A run continues after its terminal or pipe was closed.
for (const output of [process.stdout, process.stderr]) output.on("error", () => {});

process.exitCode = await dispatch(process.argv.slice(2));
