/**
 * The program that runs Talos nodes for the test: ../namespaces/driver.sh, or the one that `ORRERY_TALOS_DRIVER` names, such
 * as ../docker.sh or ../qemu.sh. The official image refuses to reboot, reset or upgrade in a container, so these tests are
 * skipped with Docker. A driver has these commands:
 * - `describe` prints a {@link Description} as JSON. It fails if this machine cannot run the nodes.
 * - `start <node> <MAC address> <addresses> <gateways> <schematic> <Talos version> <extras>` starts a node. A new node
 *   runs that version in maintenance mode. Lists are separated by commas, addresses have a prefix length, and the
 *   list of {@link Extra}s can be empty. Without a schematic, the node is a bare-metal machine, which only needs its IPv4
 *   address in maintenance mode.
 * - `stop <node>` powers a node off, and keeps its disks.
 * - `remove <node>` deletes a node if it exists.
 */
import { z } from "zod";
import { run } from "../../../../src/util/run-tool.ts";

const description = z.strictObject({
  /** Versions before and after the upgrade. */
  kubernetes: z.tuple([z.string(), z.string()]),
  /** Whether nodes accept `reboot`, `reset` and `upgrade`, which Talos refuses in a container. */
  canReboot: z.boolean(),
  /**
   * URL of the Image Factory, if the nodes are VMs that boot and install its images. They get Orrery's configurations
   * unchanged. @default the nodes are containers
   */
  factory: z.url().optional(),
  /**
   * URL of the registry with the installers, if the nodes are built from source. They also get Orrery's configurations
   * unchanged. @default the nodes run official images
   */
  registry: z.url().optional(),
  /** Path of the Kubernetes provider. @default the installed plugin */
  kubernetesProvider: z.string().optional(),
  /** Settings of the release, for the versions that the driver has. @default those of the shipped stacks */
  release: z.record(z.string(), z.string()).default({}),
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
  const program = process.env.ORRERY_TALOS_DRIVER;
  if (!program) throw new Error("start this test with npm run test:real:talos");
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
