/**
 * `npm run test:real:talos [-- <files>] [--grep <part of a title>] [--prepare]` tests Orrery without `--lab` against real
 * Talos nodes. The default file is `cilium-cluster`. Each file creates its own cluster, in 10.102.0.0/24 and fd00:102::/64.
 * With `--prepare`, it only builds. docs/development/contributing.md lists the drivers and what they need.
 *
 * Proxmox VE is simulated, and a driver (support/driver.ts) starts a node for each of its VMs. The lab's Talos provider
 * sends its requests with talosctl. The test uses the real providers instead if they are installed, and prints their paths:
 * - `pulumi plugin install resource talos 0.8.1 --server github://api.github.com/pulumiverse`
 * - `pulumi plugin install resource command 1.2.1`
 *
 * With `ORRERY_TALOS_KEEP=1`, the nodes keep running. Those of Docker and QEMU also do after a failure; the test then prints
 * the value of `ORRERY_TALOS_SITE` with which the next run continues, and the driver's command `remove <node>` deletes a node.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, delimiter, dirname, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "../../../src/model/message.ts";
import { setUpTools } from "../../../src/setup/index.ts";
import { exampleFolder, projectFolder } from "../../../src/setup/places.js";
import { nodeFlags } from "../../../tools/node-flags.ts";
import { helmForTests, installTestTools, needsOf } from "../../../tools/test-tools.ts";
import { realFiles } from "../../tools/suites/files.ts";
import { buildNodes } from "./namespaces/prepare.ts";
import { requireMachine } from "./namespaces/requirements.ts";
import { runInSandbox } from "./namespaces/sandbox.ts";
import { describeDriver } from "./support/driver.ts";
import { installPackage } from "./support/installed-package.ts";

const mainJob = "cilium-cluster";

/** @param hasOfficialImages whether the driver can also run the files of the nightly workflow */
function fileOf(name: string, hasOfficialImages: boolean): string {
  const all = realFiles(projectFolder)
    .filter((file) => file.name.startsWith("talos/") && (hasOfficialImages || file.command !== "nightly"))
    .map((file) => basename(file.name));
  if (all.includes(name)) return join(import.meta.dirname, `${name}.test.ts`);
  const others = hasOfficialImages ? "" : "; the files of the nightly workflow need ORRERY_TALOS_DRIVER";
  throw new Error(`a test file must be one of ${all.join(", ")}, got "${name}"${others}`);
}

function parseArguments() {
  try {
    return parseArgs({ options: { grep: { type: "string" }, prepare: { type: "boolean" } }, allowPositionals: true });
  } catch {
    throw new Error("usage: npm run test:real:talos -- [<file>...] [--grep <part of a title>] [--prepare]");
  }
}

/** Installs Pulumi, `talosctl` and the programs from conda-forge, and lets later processes find them. */
async function installTools(signal: AbortSignal): Promise<void> {
  const needs = needsOf([import.meta.dirname]);
  const [problem] = installTestTools(needs);
  if (problem) throw new Error(problem);
  const env = await setUpTools(process.env, signal, [exampleFolder], false);
  const helm = helmForTests(needs);
  Object.assign(process.env, env, { ORRERY_HELM: helm, PATH: [dirname(helm), env.PATH].join(delimiter) });
}

async function runHere([program = "", ...args]: string[], signal: AbortSignal): Promise<boolean> {
  const [code] = await once(spawn(program, args, { stdio: "inherit", signal }), "exit");
  return code === 0;
}

async function main(signal: AbortSignal): Promise<boolean> {
  const { values, positionals } = parseArguments();
  const { ORRERY_TALOS_DRIVER: driver } = process.env;
  const names = positionals.length > 0 ? positionals : [mainJob];
  const files = names.map((name) => fileOf(name, Boolean(driver)));
  const grep = values.grep === undefined ? [] : [`--grep=${values.grep}`];
  const command = [process.execPath, ...nodeFlags, join(import.meta.dirname, "run-files.ts"), ...files, ...grep];

  // Debian leaves the programs for root out of the PATH that a user passes to sudo.
  process.env.PATH = [process.env.PATH, "/usr/sbin", "/sbin"].join(delimiter);
  // Plugins also run the driver, in other folders.
  if (driver?.includes("/")) process.env.ORRERY_TALOS_DRIVER = resolve(driver);
  if (driver) await describeDriver();
  else requireMachine();
  await installTools(signal);
  const hasCluster = names.some((name) => name !== "init");
  if (!driver) await buildNodes(hasCluster, signal);

  using cleanUp = new DisposableStack();
  // With `--prepare`, the installation only fills npm's cache.
  if (names.includes(mainJob)) {
    const folder = mkdtempSync(join(tmpdir(), "orrery-package-"));
    cleanUp.defer(() => rmSync(folder, { recursive: true, force: true }));
    await installPackage(folder, signal);
    process.env.ORRERY_TALOS_PACKAGE = folder;
  }
  return values.prepare || (await (driver ? runHere(command, signal) : runInSandbox(command, hasCluster, signal)));
}

const stop = new AbortController();
for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => stop.abort());
process.exitCode = await main(stop.signal).then(
  (hasPassed) => (hasPassed ? 0 : 1),
  (error: unknown) => {
    console.error(stop.signal.aborted ? "interrupted" : `error: ${messageOf(error)}`);
    return stop.signal.aborted ? 130 : 2;
  },
);
