/** Runs the build with the supported Node.js. Unlike tools/run.js, it installs neither Pulumi nor talosctl. */
import { launch } from "../tools/launch.js";

await launch("website/build.ts", process.argv.slice(2));
