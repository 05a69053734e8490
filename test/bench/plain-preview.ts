import { execFile } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { readStackFiles } from "../../config/load.ts";
import { addProgram } from "../../lab/add-program.ts";
import { type Lab, openLab, siteOf } from "../../lab/lab.ts";
import { findOnPath } from "../../tools/setup/programs.js";
import { median } from "./numbers.ts";
import { writeScenario } from "./scenario.ts";

/** Median durations of `pulumi preview` without changes. */
export interface PlainPreview {
  nodes: number;
  programMs: number;
  /** The same project with a program that only loads Pulumi's SDK. */
  emptyMs: number;
}

const nodes = 5;

/**
 * Measures the Pulumi CLI itself, with the lab's providers.
 * @returns undefined without Pulumi's language host, which a CLI that set-up has built lacks
 */
export async function measurePlainPreview(folder: string, runs: number): Promise<PlainPreview | undefined> {
  if (!findOnPath("pulumi-language-nodejs", process.env)) return undefined;
  const empty = `${folder}-empty`;
  const [stack = ""] = writeScenario(folder, 1, nodes).stacks;
  writeScenario(empty, 1, nodes);
  for (const each of [folder, empty]) addProgram(each);
  writeFileSync(join(empty, "index.ts"), 'import "@pulumi/pulumi";\n');
  const before = process.cwd();
  // The lab's providers read the charts in the project's folder.
  process.chdir(folder);
  const lab = await openLab({ folder: join(folder, "lab"), site: siteOf(readStackFiles(folder)) });
  try {
    for (const name of ["shared", stack]) await deploy(lab, folder, name);
    await deploy(lab, empty, stack);
    const [programs, empties]: [number[], number[]] = [[], []];
    for (let run = 0; run < runs; run += 1) {
      programs.push(await pulumi(lab, folder, "preview", "--expect-no-changes", "--stack", stack));
      empties.push(await pulumi(lab, empty, "preview", "--expect-no-changes", "--stack", stack));
    }
    return { nodes, programMs: median(programs), emptyMs: median(empties) };
  } finally {
    await lab.close();
    process.chdir(before);
  }
}

async function deploy(lab: Lab, folder: string, stack: string): Promise<void> {
  mkdirSync(join(folder, "state"), { recursive: true });
  await pulumi(lab, folder, "stack", "init", stack, "--secrets-provider", lab.secretsProvider);
  await pulumi(lab, folder, "up", "--yes", "--skip-preview", "--stack", stack);
}

/** Runs the Pulumi CLI, and returns its duration in milliseconds. */
async function pulumi(lab: Lab, folder: string, ...args: string[]): Promise<number> {
  const backend = pathToFileURL(join(folder, "state")).href;
  const env = { ...process.env, ...lab.env, PULUMI_BACKEND_URL: backend, PULUMI_SKIP_UPDATE_CHECK: "1" };
  const started = performance.now();
  await promisify(execFile)("pulumi", [...args, "--non-interactive"], { cwd: folder, env, maxBuffer: 2 ** 27 });
  return performance.now() - started;
}
