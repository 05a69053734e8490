#!/usr/bin/env node
/** The command `orrery` of the package. Starts with Node.js 20 or newer. */
import { launch } from "./launch.js";

// npx sets `npm_command`. Without it, the user has put the command on the PATH.
process.env.ORRERY_COMMAND ||=
  process.env.npm_command === undefined && !process.env._?.includes("node_modules") ? "orrery" : "npx orrery";

await launch("fleet/main.js", process.argv.slice(2));
