import "../setup/compile-cache.js";
import { dispatch } from "./dispatch/dispatch.ts";

// A run continues after its terminal or pipe was closed.
for (const output of [process.stdout, process.stderr]) output.on("error", () => {});

process.exitCode = await dispatch(process.argv.slice(2));
