/** Orrery as a site gets it: packed from this checkout, and installed by npm. */
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import manifest from "../../../../package.json" with { type: "json" };
import { entryText, projectText } from "../../../../src/cli/init/templates.ts";
import { pinnedPulumi, projectFolder } from "../../../../src/setup/places.js";
import { runTasks } from "../../../../src/setup/progress.ts";
import { runQuietly } from "../../../../src/setup/run-quietly.ts";
import { installArguments, npmLine, userShell } from "../../../support/package.ts";

/**
 * Installs the package into an empty folder. It needs no network once npm's cache has the dependencies.
 * `ORRERY_TEST_TARBALL` names a package that is already packed.
 */
export async function installPackage(folder: string, signal: AbortSignal): Promise<void> {
  const npm = (cwd: string, ...args: string[]): Promise<void> => {
    const [file = "", ...rest] = npmLine(folder, args);
    return runQuietly(file, rest, { cwd, env: userShell, signal, what: `npm ${args[0]}` });
  };
  const pack = async (): Promise<string> => {
    // Packing writes `dist`. A checkout keeps its own, because a site can link to it.
    const dist = join(projectFolder, "dist");
    using cleanUp = new DisposableStack();
    if (!existsSync(dist)) cleanUp.defer(() => rmSync(dist, { recursive: true, force: true }));
    await npm(projectFolder, "pack", "--pack-destination", folder);
    return join(folder, `orrery-${manifest.version}.tgz`);
  };
  const run = async (report: (step: string) => void): Promise<void> => {
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "package.json"), JSON.stringify({ private: true, type: "module" }));
    report("packing");
    const tarball = resolve(process.env.ORRERY_TEST_TARBALL || (await pack()));
    report("installing");
    await npm(folder, ...installArguments(tarball), `@pulumi/pulumi@${pinnedPulumi()}`);
  };
  await runTasks([{ title: "the package", run }], process.stderr, signal);
}

/** Gives a folder with stack files the program that `orrery init` writes, and the package that main.ts has installed. */
export function addInstalledProgram(site: string): void {
  const installed = process.env.ORRERY_TALOS_PACKAGE;
  if (!installed) throw new Error("start this test with npm run test:real:talos");
  writeFileSync(join(site, "index.ts"), entryText);
  writeFileSync(join(site, "Pulumi.yaml"), projectText("orrery"));
  for (const name of ["node_modules", "package.json"]) {
    rmSync(join(site, name), { force: true });
    symlinkSync(join(installed, name), join(site, name));
  }
}
