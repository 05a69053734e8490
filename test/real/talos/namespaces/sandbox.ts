/**
 * Runs the tests in network, mount and PID namespaces of their own. No packet leaves them, and when their first process
 * ends, the kernel removes every node, link and mount. Only a folder and a cgroup are left to delete.
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { basename, delimiter, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { programsFolder } from "../../programs/build.ts";
import { kubernetes, kubernetesVersions } from "../../programs/kubernetes.ts";
import { assemble } from "./prepare.ts";
import { cgroupRoot } from "./requirements.ts";

/**
 * @param command of the tests
 * @param hasCluster whether they need the images and charts of a cluster
 * @param signal ends the run at once
 * @returns whether the tests have passed
 */
export async function runInSandbox(command: string[], hasCluster: boolean, signal: AbortSignal): Promise<boolean> {
  // The nodes need a disk for their images, and /tmp is often in memory.
  const run = mkdtempSync("/var/tmp/orrery-talos-");
  const cgroup = join(cgroupRoot(), basename(run));
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => rmSync(run, { recursive: true, force: true, maxRetries: 5 }));
  mkdirSync(cgroup);
  cleanUp.defer(() => removeCgroup(cgroup));
  symlinkSync(cgroup, join(run, "cgroup"));
  console.error(`assembling Talos and its images in ${run}`);
  await assemble(run, hasCluster);
  signal.throwIfAborted();

  const env = {
    ...process.env,
    PATH: [programsFolder(kubernetes(kubernetesVersions[1])), process.env.PATH].join(delimiter),
    TMPDIR: join(run, "tmp"),
    ORRERY_TALOS_DRIVER: join(import.meta.dirname, "driver.sh"),
    ORRERY_TALOS_SANDBOX: run,
    // The nodes of an earlier run have ended with its sandbox.
    ORRERY_TALOS_SITE: undefined,
    ORRERY_TEST_SOURCES: join(run, "sources"),
  };
  const unshare = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"];
  // Unlike Node.js, a shell reaps the orphans that process 1 inherits.
  const inside = ["sh", "-c", '"$@"; exit', "sh", process.execPath, join(import.meta.dirname, "inside.ts"), ...command];
  const child = spawn("setpriv", ["--pdeathsig=KILL", ...unshare, ...inside], { env, stdio: ["ignore", 1, 2] });
  signal.addEventListener("abort", () => child.kill("SIGKILL"));
  const [code] = await once(child, "exit");
  signal.throwIfAborted();
  if (code !== 0) console.error(`The logs of the nodes and their pods are in ${saveLogs(run)}.`);
  return code === 0;
}

function saveLogs(run: string): string {
  const folder = mkdtempSync("/var/tmp/orrery-talos-logs-");
  cpSync(join(run, "logs"), folder, { recursive: true });
  for (const name of readdirSync(join(run, "nodes"))) {
    const logs = join(run, "nodes", name, "var/log");
    if (existsSync(logs)) cpSync(logs, join(folder, name), { recursive: true });
  }
  return folder;
}

async function removeCgroup(cgroup: string): Promise<void> {
  while (readFileSync(join(cgroup, "cgroup.events"), "utf8").includes("populated 1")) await setTimeout(100);
  execFileSync("find", [cgroup, "-depth", "-type", "d", "-delete"]);
}
