/**
 * `npm run test:real:kubernetes` tests Orrery with a real API server, controller manager, scheduler and etcd, the real
 * Kubernetes provider and Helm, to find what the lab accepts and they refuse. Proxmox VE, Talos and the kubelets are
 * simulated, so no container starts.
 *
 * It installs the servers from conda-forge and builds the provider, so it needs micromamba and Go. The tests then run
 * in their own namespaces, with only loopback, which needs unshare and ip. A file with the tag `@nightly` needs the
 * Internet instead, and only runs if you name it.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { basename, delimiter, join } from "node:path";
import { parseArgs } from "node:util";
import { projectFolder } from "../../../src/setup/places.js";
import { installServers, installTestTools, testTool } from "../../../tools/test-tools.ts";
import { kubernetesProvider } from "../programs/kubernetes-provider.ts";

const pathOf = (name: string): string => join(import.meta.dirname, `${name}.test.ts`);
const isNightly = (name: string): boolean => /^ \* @nightly\b/m.test(readFileSync(pathOf(name), "utf8"));

const known = readdirSync(import.meta.dirname).flatMap((file) => /^(.+)\.test\.ts$/.exec(file)?.[1] ?? []);
const { values, positionals } = parseArgs({ options: { grep: { type: "string" } }, allowPositionals: true });
const named = positionals.map((file) => basename(file, ".test.ts"));
const names = named.length > 0 ? named : known.filter((name) => !isNightly(name));
if (names.some((name) => !known.includes(name))) {
  fail(`usage: npm run test:real:kubernetes -- [--grep <pattern>] [${known.join(" | ")}]...`);
}
if (names.length > 1 && names.some(isNightly)) fail(`${names.find(isNightly)} needs the Internet, so name it alone`);
const isIsolated = !names.some(isNightly);

const { folders, problems } = installServers();
problems.push(...installTestTools(["conda"]));
if (problems.length > 0) fail(problems.join("\n"));
if (isIsolated) await kubernetesProvider();

const mocha = [
  ...[process.execPath, "node_modules/mocha/bin/mocha.js", "--no-config", "--exit", "--fail-zero", "--forbid-pending"],
  ...["--timeout", String((isIsolated ? 10 : 60) * 60_000), "--slow", "0"],
  ...(names.length > 1 ? ["--parallel", "--jobs", "2"] : []),
  ...(values.grep === undefined ? [] : ["--grep", values.grep]),
  ...names.map(pathOf),
];
// The shell is process 1 of the namespace. It reaps killed engines, and its end also ends every server.
const isolation = [
  ...["unshare", "--user", "--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child"],
  ...["sh", "-ec", 'ip link set lo up; "$@"; exit', "sh"],
];
const [program = "", ...args] = [...(isIsolated ? isolation : []), ...mocha];
const PATH = [...folders, process.env.PATH].join(delimiter);
// Short-lived engines and tools need no garbage collection.
const env = { ...process.env, ORRERY_HELM: testTool("helm"), PATH, GOGC: "off", GOMEMLIMIT: "1GiB" };
const child = spawn(program, args, { cwd: projectFolder, env, stdio: "inherit" });
// unshare ignores other signals while it waits.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => child.kill("SIGKILL"));
const [code] = await once(child, "exit").catch((error) => fail(`cannot start ${program}: ${error.message}`));
process.exitCode = code ?? 1;

function fail(message: string): never {
  console.error(message);
  process.exit(2);
}
