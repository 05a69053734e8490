/** Runs the build. Unlike tools/run.js, it installs neither Pulumi nor talosctl. */
import { launch } from "../launch.js";

await launch("tools/website/build.ts", process.argv.slice(2));
