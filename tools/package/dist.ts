import { cpSync, writeFileSync } from "node:fs";
import path from "node:path";
import { projectFolder } from "../../src/setup/places.js";
import { writeBundle } from "./bundle.ts";
import { licenseText } from "./licenses.ts";
import { writeScripts } from "./scripts.ts";
import { readSource, sourceFiles } from "./sources.ts";

/** Writes everything that the package needs to run. Only the type declarations are missing. */
export async function writeDist(dist: string): Promise<void> {
  const { modules, scripts, data } = sourceFiles();
  for (const file of data) cpSync(path.join(projectFolder, file), path.join(dist, file));
  const [bundled] = await Promise.all([writeBundle(dist, modules), writeScripts(dist, scripts)]);
  writeFileSync(path.join(dist, "THIRD-PARTY-LICENSES.txt"), licenseText(projectFolder, bundled));
  const { type, version, dependencies, peerDependencies, devDependencies } = JSON.parse(readSource("package.json"));
  // Set-up and `init` install the tested version of Pulumi.
  const tested = { "@pulumi/pulumi": devDependencies["@pulumi/pulumi"] };
  const manifest = { type, version, dependencies, peerDependencies, devDependencies: tested };
  writeFileSync(path.join(dist, "package.json"), JSON.stringify(manifest));
}
