/**
 * The program that runs Talos nodes for the test: ../docker.sh, or the one that `ORRERY_TALOS_DRIVER` names. Talos
 * refuses to reboot, reset or upgrade in a container, so these tests are skipped with Docker. A driver has these
 * commands:
 * - `describe` prints a {@link Description} as JSON.
 * - `start <node> <MAC address> <addresses> <gateways> <schematic> <Talos version> <extras>` starts a node. A new node
 *   runs that version in maintenance mode. Lists are separated by commas, addresses have a prefix length, and the
 *   schematic and the list of {@link Extra}s can be empty.
 * - `stop <node>` powers a node off, and keeps its disks.
 * - `remove <node>` deletes a node if it exists.
 * - `digest <installer>` prints the digest that nodes get for an installer. Only a driver with `canReboot` needs it.
 *   After an upgrade, a node must boot the Talos version of the installer.
 */
import { join } from "node:path";
import { z } from "zod";
import { run } from "../../../machines/tools/run-tool.ts";

const program = process.env.ORRERY_TALOS_DRIVER || join(import.meta.dirname, "..", "docker.sh");

const description = z.strictObject({
  /** Versions before and after the upgrade. */
  kubernetes: z.tuple([z.string(), z.string()]),
  /** Whether nodes accept `reboot`, `reset` and `upgrade`, which Talos refuses in a container. */
  canReboot: z.boolean(),
  /** Whether nodes accept the {@link Extra}s, and do not require that DNS is forwarded to the host. @default false */
  canRunCilium: z.boolean().default(false),
  /** Settings for `machine` in the stack file. */
  machine: z.record(z.string(), z.unknown()),
});

export type Description = z.infer<typeof description>;

/** Properties of a new node: with `cilium` it has no CNI, and with `bird2` it has that extension service. */
export type Extra = "cilium" | "bird2";

/** Runs a command of the driver, and returns its output. */
export async function driver(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(program, args, { timeoutSeconds: 600 });
  if (code !== 0) throw new Error(`${program} ${args.join(" ")} failed: ${stderr.trim()}`);
  return stdout.trim();
}

export async function describeDriver(): Promise<Description> {
  return description.parse(JSON.parse(await driver("describe")));
}
