import "../setup/compile-cache.js";
import { withHealthGate } from "./ci/earlier-workflows.ts";
import { dispatch } from "./dispatch/dispatch.ts";

// A run continues after its terminal or pipe was closed.
for (const output of [process.stdout, process.stderr]) output.on("error", () => {});

process.exitCode = await dispatch(withHealthGate(process.argv.slice(2), process.env));
