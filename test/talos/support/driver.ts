/** The program that runs Talos nodes for the test. docs/contributing.md describes its commands. */
import { join } from "node:path";
import { z } from "zod";
import { run } from "../../../machines/tools/run-tool.ts";

const program = process.env.ORRERY_TALOS_DRIVER || join(import.meta.dirname, "..", "docker.sh");

const description = z.strictObject({
  /** Versions before and after the upgrade. */
  kubernetes: z.tuple([z.string(), z.string()]),
  /** Whether nodes accept `reboot`, `reset` and `upgrade`, which Talos refuses in a container. */
  canReboot: z.boolean(),
  /** Settings for `machine` in the stack file. */
  machine: z.record(z.string(), z.unknown()),
});

export type Description = z.infer<typeof description>;

/** Runs a command of the driver, and returns its output. */
export async function driver(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(program, args, { timeoutSeconds: 600 });
  if (code !== 0) throw new Error(`${program} ${args.join(" ")} failed: ${stderr.trim()}`);
  return stdout.trim();
}

export async function describeDriver(): Promise<Description> {
  return description.parse(JSON.parse(await driver("describe")));
}
