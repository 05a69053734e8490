/** `npm run website`: builds the manual into tools/website/dist, and checks its links. With `--serve`, it then serves it. */
import { spawnSync } from "node:child_process";
import { base } from "./addresses.ts";
import { deadLinks } from "./dead-links.ts";

const unknown = process.argv.slice(2).find((argument) => argument !== "--serve");
if (unknown) {
  console.error(`error: unknown argument "${unknown}"; the only option is --serve`);
  process.exit(2);
}

process.chdir(import.meta.dirname);
// npm must run with this Node.js, because it skips the optional packages that an older one does not support.
const options = ["--prefix=.", "--prefer-offline", "--no-audit", "--no-fund"];
if (spawnSync("npm", ["ci", ...options], { stdio: "inherit" }).status !== 0) {
  console.error("error: npm could not install the packages in tools/website/package-lock.json");
  process.exit(1);
}

process.env.ASTRO_TELEMETRY_DISABLED = "1";
const { build, preview } = await import("astro");
const { writePages } = await import("./pages.ts");

writePages();
await build({ logLevel: "warn" });
const dead = deadLinks("dist", base);
for (const link of dead) console.error(`error: dead link in ${link}`);
if (dead.length > 0) process.exit(1);

console.log("The website is in tools/website/dist.");
if (process.argv.includes("--serve")) await preview({});
