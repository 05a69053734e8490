import { existsSync, globSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { writeAtomically } from "../src/util/write-atomically.ts";

const header = "// Written by Orrery: a command in the Pulumi state runs this file.\n";

/**
 * Writes the files that commands in the state run, such as `node components/talos-cluster/lifecycle/bootstrap.ts`, to a
 * project's folder. Each is a Git-ignored stub that imports the compiled file from the package. The state thus has the
 * same commands whether a site forks Orrery or installs its npm package. Does nothing in Orrery's repository, which has
 * the sources in these places.
 * @param compiled folder `components` of the package
 */
export function writeStoredCommands(project: string, compiled: string = import.meta.dirname): void {
  for (const file of globSync("*/lifecycle/*.js", { cwd: compiled })) {
    const target = join(project, "components", file.replace(/\.js$/, ".ts"));
    const text = `${header}import(${JSON.stringify(pathToFileURL(join(compiled, file)).href)});\n`;
    const before = existsSync(target) ? readFileSync(target, "utf8") : header;
    if (before === text) continue;
    if (!before.startsWith(header)) {
      throw new Error(
        `${target} is left from a copy of Orrery; delete the copied folders, as docs/reference/migration.md#move-from-a-fork describes`,
      );
    }
    mkdirSync(dirname(target), { recursive: true });
    writeAtomically(join(dirname(target), ".gitignore"), "*\n", 0o644);
    writeAtomically(target, text, 0o644);
  }
}
