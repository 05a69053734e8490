import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { RunOutcome } from "../../../src/cli/summary/outcome.ts";
import { passphraseEnv, requireDefaultCosts } from "./default-site.ts";
import { cpuTimeIn, TreeMemory } from "./processes.ts";
import type { Scenario } from "./scenario.ts";

export interface CommandTime {
  wallMs: number;
  /** Of all processes. */
  cpuMs: number;
}

export interface MeasuredRun extends CommandTime {
  /** Peak memory of all processes: Orrery CLI, lab, Pulumi CLI and tools. */
  peakMiB: number;
  outcome: RunOutcome;
}

/**
 * Runs `orrery <command> --lab --json` in the scenario's folder.
 * @throws Error with the program's output if it fails
 */
export async function measureRun(
  scenario: Scenario,
  verb: string,
  stacks: string[],
  env: Record<string, string> = {},
): Promise<MeasuredRun> {
  const { output, ...cost } = await runCommand(scenario, [verb, ...stacks, "--lab", "--json"], env);
  if (verb === "up") requireDefaultCosts(scenario.folder);
  return { ...cost, outcome: JSON.parse(output) };
}

/** Runs `orrery` with any arguments. @throws Error with the program's output if it fails */
export async function runCommand(
  scenario: Scenario,
  args: string[],
  env: Record<string, string> = {},
): Promise<CommandTime & { peakMiB: number; output: string }> {
  const cpuBefore = childrenCpuMs();
  const started = performance.now();
  const child = spawn(process.execPath, ["node_modules/.bin/orrery", ...args], {
    cwd: scenario.folder,
    stdio: ["ignore", "pipe", "pipe"],
    env: { ...process.env, ...passphraseEnv, ...env },
  });
  // Stops the Orrery CLI if the benchmark is stopped.
  const stop = () => child.kill();
  process.once("exit", stop);
  const memory = new TreeMemory(child.pid ?? process.pid);
  const [output, errors, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
  const wallMs = performance.now() - started;
  const peakMiB = memory.close();
  process.off("exit", stop);
  if (code !== 0)
    throw new Error(`orrery ${args.join(" ")} exited with code ${code}:\n${errors}${output.slice(-4000)}`);
  return { wallMs, cpuMs: childrenCpuMs() - cpuBefore, peakMiB, output };
}

function childrenCpuMs(): number {
  return cpuTimeIn(readFileSync("/proc/self/stat", "utf8")).childrenMs;
}

/** Deletes the records of the last `up`, so that the engine runs although nothing has changed. */
export function clearLastUps(scenario: Scenario): void {
  for (const file of globSync(".orrery/lab/state/.pulumi/stacks/**/*.pulumi-tags", { cwd: scenario.folder })) {
    rmSync(join(scenario.folder, file));
  }
}

export function stateBytes(scenario: Scenario, stack: string): number {
  const [file] = globSync(`.orrery/lab/state/.pulumi/stacks/**/${stack}.json`, { cwd: scenario.folder });
  if (!file) throw new Error(`stack ${stack} has no state in ${scenario.folder}`);
  return statSync(join(scenario.folder, file)).size;
}

/** Reads the lab's counters from its state on disk. */
export function counters(scenario: Scenario): Record<string, number> {
  const [file] = globSync(".orrery/lab/**/world.json", { cwd: scenario.folder });
  return file ? JSON.parse(readFileSync(join(scenario.folder, file), "utf8")).counters : {};
}
