/** The browser for the tests of the report and the website. conda-forge has no Chromium, so it comes from the system. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import path from "node:path";

const names = ["chromium", "chromium-browser", "google-chrome"];

export function findChromium(env: NodeJS.ProcessEnv = process.env): string | undefined {
  const folders = (env.PATH ?? "").split(path.delimiter);
  return names.flatMap((name) => folders.map((folder) => path.join(folder, name))).find(existsSync);
}

/** @throws Error if there is no browser, so that a test fails and is not skipped */
export function chromiumPath(): string {
  const found = findChromium();
  if (!found)
    throw new Error(`none of ${names.join(", ")} is on the PATH; install one, or run node tools/test-tools.ts`);
  return found;
}

/** Installs Debian's package unless there is a browser, and returns the path. */
export function installChromium(): string {
  if (findChromium()) return chromiumPath();
  const asRoot = process.getuid?.() === 0 ? [] : ["sudo", "--non-interactive"];
  for (const args of [["update"], ["install", "--yes", "--no-install-recommends", "chromium", "fonts-dejavu-core"]]) {
    const [command = "", ...rest] = [...asRoot, "env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "-qq", ...args];
    spawnSync(command, rest, { stdio: ["ignore", "ignore", "inherit"] });
  }
  return chromiumPath();
}
