import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { withEngine } from "../../../src/cli/context/with-engine.ts";
import type { Engine } from "../../../src/cli/engine/engine.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { findOnPath } from "../../../src/setup/programs.ts";
import { testedFile } from "../../support/built-package.ts";
import type { TestSite } from "./site.ts";
import { checkOutput } from "./unexpected-output.ts";

interface CliOptions {
  faults?: FaultRule[];
  /** Text of the user's own program. */
  entry?: string;
  /** Output after which the user presses Ctrl-C. */
  interruptAt?: RegExp;
  /** Arguments of commands that run first. */
  prepare?: string[][];
  /** Whether the engine runs under another name, so that the program cannot find its command line. @default false */
  isHidden?: boolean;
  /** Changes the environment of the lab. */
  env?: (lab: Record<string, string>) => Record<string, string | undefined>;
}

/** Runs the Pulumi CLI in the lab, with the program in its own process. */
export function pulumiCli(site: TestSite, args: string[], { faults, ...options }: CliOptions = {}) {
  const files = readStackFiles(site.folder);
  return withEngine({ lab: true, folder: site.folder }, { files, faults }, (engine) => run(engine, args, options));
}

/** The script that counts the runs would start the CLI under its usual name. */
function uncountedCli(): string {
  const folders = process.env.PATH?.split(delimiter).filter((folder) => !/\/counter-\d+$/.test(folder));
  return findOnPath("pulumi", { PATH: folders?.join(delimiter) }) ?? "pulumi";
}

async function run(engine: Engine, args: string[], { prepare = [], env, interruptAt, entry, isHidden }: CliOptions) {
  const { work } = engine.folders;
  const runtime = { name: "nodejs", options: { typescript: false } };
  writeFileSync(join(work, "Pulumi.yaml"), JSON.stringify({ name: "orrery", runtime, main: "cli.js" }));
  writeFileSync(join(work, "package.json"), JSON.stringify({ type: "module" }));
  writeFileSync(
    join(work, "cli.js"),
    entry ??
      `import { program } from ${JSON.stringify(testedFile("src/program/public.ts"))};
export default () => program({ folder: import.meta.dirname });`,
  );
  const variables = { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "1", ...env?.(await engine.connect()) };
  for (const each of prepare) await promisify(execFile)("pulumi", each, { cwd: work, env: variables });
  const child = spawn(isHidden ? uncountedCli() : "pulumi", [...args, "--non-interactive", "--color", "never"], {
    ...(isHidden && { argv0: "engine" }),
    cwd: work,
    env: variables,
    stdio: ["ignore", "pipe", "pipe"],
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => {
      output += text;
      if (interruptAt?.test(output) && !child.killed) child.kill("SIGINT");
    });
  }
  const [code] = await once(child, "close");
  checkOutput(output);
  return { code: code as number, output, diagnostics: output.split("Diagnostics:")[1] ?? "" };
}
