#!/usr/bin/env node
/**
 * `node tools/build.js [folder]` compiles the package to `dist` or that folder, because Node.js does not run TypeScript in
 * `node_modules`. npm runs it before it packs Orrery, and when it installs Orrery from Git.
 */
import { existsSync, rmSync } from "node:fs";
import path from "node:path";
import { requireSupportedNode } from "../src/setup/node-features.js";
import { projectFolder } from "../src/setup/places.js";

const { npm_command: command = "", npm_config_local_prefix: installedFolder } = process.env;
const [target] = process.argv.slice(2);

// npm also runs `prepare` for `npx orrery`, and after it has installed this repository's packages. The repository runs from
// its sources, and only has a `dist` to keep current if a site links to it.
const needsNoBuild = command === "exec" || (["install", "ci"].includes(command) && !existsSync(inProject("dist")));
if (target) await build(path.resolve(target));
else if (!(needsNoBuild && installedFolder === projectFolder)) {
  rmSync(inProject("dist"), { recursive: true, force: true });
  await build(inProject("dist"));
}

/** @param {string} dist */
async function build(dist) {
  requireSupportedNode();
  // A fresh clone has neither esbuild nor TypeScript yet.
  const { writeDist } = await import("./package/dist.ts");
  const { writeDeclarations } = await import("./package/declarations.ts");
  await writeDist(dist);
  writeDeclarations(path.join(dist, "types"));
}

/** @param {string} name */
function inProject(name) {
  return path.join(projectFolder, name);
}
