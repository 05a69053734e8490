/**
 * `npm run test:real:talos [-- <files>] [--grep <part of a title>] [--prepare]` tests Orrery without `--lab` against real
 * Talos nodes. The default file is `cilium-cluster`. Each file creates its own cluster, in 10.102.0.0/24 and fd00:102::/64.
 * With `--prepare`, it only builds. docs/contributing.md lists the drivers and what they need.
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
import { globSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "../../../model/message.ts";
import { nodeFlags } from "../../../tools/node-flags.js";
import { buildNodes } from "./namespaces/prepare.ts";
import { requireMachine } from "./namespaces/requirements.ts";
import { runInSandbox } from "./namespaces/sandbox.ts";
import { describeDriver } from "./support/driver.ts";
import { installPackage } from "./support/installed-package.ts";

const mainJob = "cilium-cluster";

function fileOf(name: string): string {
  const all = globSync("*.test.ts", { cwd: import.meta.dirname }).map((file) => file.slice(0, -".test.ts".length));
  if (!all.includes(name)) throw new Error(`a test file must be one of ${all.sort().join(", ")}, got "${name}"`);
  return join(import.meta.dirname, `${name}.test.ts`);
}

async function runHere([program = "", ...args]: string[], signal: AbortSignal): Promise<boolean> {
  const [code] = await once(spawn(program, args, { stdio: "inherit", signal }), "exit");
  return code === 0;
}

async function main(signal: AbortSignal): Promise<boolean> {
  const { values, positionals } = parseArgs({
    options: { grep: { type: "string" }, prepare: { type: "boolean" } },
    allowPositionals: true,
  });
  const names = positionals.length > 0 ? positionals : [mainJob];
  const grep = values.grep === undefined ? [] : [`--grep=${values.grep}`];
  const command = [
    process.execPath,
    ...nodeFlags,
    join(import.meta.dirname, "run-files.ts"),
    ...names.map(fileOf),
    ...grep,
  ];

  const { ORRERY_TALOS_DRIVER: driver } = process.env;
  if (driver) {
    // Plugins also run the driver, in other folders.
    if (driver.includes("/")) process.env.ORRERY_TALOS_DRIVER = resolve(driver);
    await describeDriver();
  } else {
    requireMachine();
    await buildNodes(signal);
  }

  using cleanUp = new DisposableStack();
  // With `--prepare`, the installation only fills npm's cache.
  if (names.includes(mainJob)) {
    const folder = mkdtempSync(join(tmpdir(), "orrery-package-"));
    cleanUp.defer(() => rmSync(folder, { recursive: true, force: true }));
    await installPackage(folder, signal);
    process.env.ORRERY_TALOS_PACKAGE = folder;
  }
  return values.prepare || (await (driver ? runHere : runInSandbox)(command, signal));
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
