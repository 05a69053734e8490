import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { readStackFiles } from "../../../src/config/load.ts";
import { type Lab, openLab, siteOf } from "../../../src/lab/lab.ts";
import { hasOfficialHost } from "../../../src/setup/language-host.ts";
import { passphraseEnv } from "./default-site.ts";
import { median } from "./numbers.ts";
import { cpuTimeIn } from "./processes.ts";
import { writeScenario } from "./scenario.ts";

/** CPU time of one `pulumi` command, in milliseconds. */
export interface CpuParts {
  /** The Pulumi CLI and its language host. */
  engine: number;
  /** The Node.js process of the program. */
  node: number;
  /** The lab, which stands in for the plugins. */
  plugins: number;
  /** Processes that the program starts, such as `talosctl`. */
  tools: number;
}

/** Medians of `pulumi preview` without changes. */
export interface PlainPreview {
  nodes: number;
  program: CpuParts;
  /** The same site with a program that only loads Pulumi's SDK. */
  empty: CpuParts;
  /** Whether Pulumi's own language host ran. A CLI that set-up has built uses Orrery's. */
  hasOfficialHost: boolean;
}

const nodes = 5;

/** Measures the Pulumi CLI itself in a site, with the lab's providers. */
export async function measurePlainPreview(folder: string, runs: number): Promise<PlainPreview> {
  const empty = `${folder}-empty`;
  const [stack = ""] = writeScenario(folder, 1, nodes).stacks;
  writeScenario(empty, 1, nodes);
  writeFileSync(join(empty, "index.ts"), 'import "@pulumi/pulumi";\n');
  const before = process.cwd();
  // The lab's providers read the charts in the project's folder.
  process.chdir(folder);
  const lab = await openLab({ folder: join(folder, "lab"), site: siteOf(readStackFiles(folder)) });
  try {
    for (const name of ["shared", stack]) await deploy(lab, folder, name);
    await deploy(lab, empty, stack);
    const [programs, empties]: [CpuParts[], CpuParts[]] = [[], []];
    for (let run = 0; run < runs; run += 1) {
      programs.push(await runProgram(lab, folder, ["preview", "--expect-no-changes", "--stack", stack]));
      empties.push(await runProgram(lab, empty, ["preview", "--expect-no-changes", "--stack", stack]));
    }
    return {
      nodes,
      program: medians(programs),
      empty: medians(empties),
      hasOfficialHost: hasOfficialHost(process.env),
    };
  } finally {
    await lab.close();
    process.chdir(before);
  }
}

function medians(runs: CpuParts[]): CpuParts {
  const of = (part: keyof CpuParts) => median(runs.map((run) => run[part]));
  return { engine: of("engine"), node: of("node"), plugins: of("plugins"), tools: of("tools") };
}

async function deploy(lab: Lab, folder: string, stack: string): Promise<void> {
  mkdirSync(join(folder, "state"), { recursive: true });
  await pulumi(folder, environment(lab, folder), ["stack", "init", stack, "--secrets-provider", "passphrase"]);
  await runProgram(lab, folder, ["up", "--yes", "--skip-preview", "--stack", stack]);
}

async function runProgram(lab: Lab, folder: string, args: string[]): Promise<CpuParts> {
  const record = `${folder}.cpu`;
  rmSync(record, { force: true });
  const recorder = `--import=${import.meta.resolve("./record-cpu.js")}`;
  const env = { ...environment(lab, folder), NODE_OPTIONS: recorder, ORRERY_BENCH_CPU: record };
  const read = (file: string) => cpuTimeIn(readFileSync(file, "utf8"));
  const before = read("/proc/self/stat");
  await pulumi(folder, env, args);
  const after = read("/proc/self/stat");
  const { ownMs: node, childrenMs: tools } = read(record);
  const engine = after.childrenMs - before.childrenMs - node - tools;
  if (engine <= 0) throw new Error("the Pulumi CLI did not wait for its language host, so its CPU time is incomplete");
  return { engine, node, plugins: after.ownMs - before.ownMs, tools };
}

function environment(lab: Lab, folder: string): NodeJS.ProcessEnv {
  const backend = pathToFileURL(join(folder, "state")).href;
  return { ...process.env, ...lab.env, ...passphraseEnv, PULUMI_BACKEND_URL: backend, PULUMI_SKIP_UPDATE_CHECK: "1" };
}

async function pulumi(cwd: string, env: NodeJS.ProcessEnv, args: string[]): Promise<void> {
  await promisify(execFile)("pulumi", [...args, "--non-interactive"], { cwd, env, maxBuffer: 2 ** 27 });
}
