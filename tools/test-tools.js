#!/usr/bin/env node
/** Programs that only tests need: Chromium, and packages from conda-forge. `node tools/test-tools.js` installs them. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { installChromium } from "./chromium.js";
import { toolsFolder } from "./setup/places.js";

const common = ["actionlint=1.7.12", "seaweedfs=4.18", "shellcheck=0.11.0"];

/**
 * Returns the path of a program, and installs all of them if they are missing.
 * @param {"actionlint" | "shellcheck" | "weed" | "etcd"} name
 * @throws {Error} if they cannot be installed, so that a test fails and is not skipped
 */
export function testTool(name) {
  const [folder, packages] = name === "etcd" ? ["etcd", ["etcd=3.4.16"]] : ["conda", common];
  const prefix = path.join(toolsFolder(process.env), "test", folder);
  const record = path.join(prefix, "packages.txt");
  if (!existsSync(record) || readFileSync(record, "utf8") !== packages.join(" ")) {
    rmSync(prefix, { recursive: true, force: true });
    const args = ["create", "--yes", "--quiet", "--prefix", prefix, "--channel", "conda-forge", ...packages];
    const { status, error, stderr } = spawnSync("micromamba", args, { encoding: "utf8" });
    if (status !== 0) {
      throw new Error(
        `cannot install ${packages.join(", ")}: ${error ? "micromamba is not on the PATH" : stderr.trim()}`,
      );
    }
    writeFileSync(record, packages.join(" "));
  }
  return path.join(prefix, "bin", name);
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  console.log(
    `tools for tests: ${path.dirname(testTool("weed"))}, ${path.dirname(testTool("etcd"))}, ${installChromium()}`,
  );
