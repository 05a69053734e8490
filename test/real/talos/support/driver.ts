/**
 * The program that runs Talos nodes for the test: ../docker.sh, or the one that `ORRERY_TALOS_DRIVER` names, such as
 * ../qemu.sh. Talos refuses to reboot, reset or upgrade in a container, so these tests are skipped with Docker. A driver
 * has these commands:
 * - `describe` prints a {@link Description} as JSON.
 * - `start <node> <MAC address> <addresses> <gateways> <schematic> <Talos version> <extras>` starts a node. A new node
 *   runs that version in maintenance mode. Lists are separated by commas, addresses have a prefix length, and the
 *   list of {@link Extra}s can be empty. Without a schematic, the node is a bare-metal machine, which only needs its IPv4
 *   address in maintenance mode.
 * - `stop <node>` powers a node off, and keeps its disks.
 * - `remove <node>` deletes a node if it exists.
 * - `disk <node>` gives a node that has not started yet an empty data disk of at least 6 GiB, and prints its path in the
 *   node. If the node has the disk, it only prints the path. Only a driver with `hasDisks` needs it.
 * - `digest <installer>` prints the digest that nodes get for an installer. Only a driver with `canReboot` needs it.
 *   After an upgrade, a node must boot the Talos version of the installer.
 */
import { join } from "node:path";
import { z } from "zod";
import { run } from "../../../../machines/tools/run-tool.ts";

const program = process.env.ORRERY_TALOS_DRIVER || join(import.meta.dirname, "..", "docker.sh");

const description = z.strictObject({
  /** Versions before and after the upgrade. */
  kubernetes: z.tuple([z.string(), z.string()]),
  /** Whether nodes accept `reboot`, `reset` and `upgrade`, which Talos refuses in a container. */
  canReboot: z.boolean(),
  /** Whether nodes accept the {@link Extra}s, and do not require that DNS is forwarded to the host. @default false */
  canRunCilium: z.boolean().default(false),
  /** Whether nodes can have a data disk, and accept `reboot`. @default false */
  hasDisks: z.boolean().default(false),
  /**
   * URL of the Image Factory, if the nodes are VMs that boot and install its images. They get Orrery's configurations
   * unchanged. @default the nodes are containers
   */
  factory: z.url().optional(),
  /** Factor for the timeouts of the tests and of the health checks. @default 1 */
  slowdown: z.int().min(1).default(1),
  /** Settings for `machine` in the stack file. */
  machine: z.record(z.string(), z.unknown()),
});

export type Description = z.infer<typeof description>;

/**
 * Properties of a node: with `cilium` it has no CNI, with `bird2` it has that extension service, and with `agent` its VM has
 * the channel for the guest agent. With `addons` it is the only node, and runs add-ons without Cilium; drivers ignore that.
 */
export type Extra = "cilium" | "bird2" | "agent" | "addons";

/** Runs a command of the driver, and returns its output. */
export async function driver(...args: string[]): Promise<string> {
  // An Image Factory builds a boot image when it is requested for the first time.
  const { code, stdout, stderr } = await run(program, args, { timeoutSeconds: 1800 });
  if (code !== 0) throw new Error(`${program} ${args.join(" ")} failed: ${stderr.trim()}`);
  return stdout.trim();
}

let described: Promise<Description> | undefined;

export function describeDriver(): Promise<Description> {
  described ??= driver("describe").then((text) => description.parse(JSON.parse(text)));
  return described;
}
