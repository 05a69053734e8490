/** Reads the system that a node runs, which differs from the state after a rollback or an upgrade by hand. */

import { type Observation, observe } from "../../model/observation.ts";
import { mapConcurrently } from "../../model/worker-pool.ts";
import { parseResources } from "../clients/talos-resources.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { type RunningVersions, versionsIn } from "./configured-versions.ts";
import { imageOf } from "./running-image.ts";

export type RunningImage = ReturnType<typeof imageOf>;

/**
 * The versions, image and configuration that a node runs.
 * `installer` is that of its configuration, and `schematic` that of the system that has booted.
 */
export interface RunningSystem extends RunningVersions {
  image: RunningImage;
  /** A function, so that its secrets cannot appear in outputs or logs. */
  configuration: () => string;
}

/** Number of nodes that are queried at the same time. Each request is a process. */
const atOnce = 10;
const quick = { timeoutSeconds: 20 };

/** Reads the system that a node runs. @throws ToolError if the node does not answer */
export async function readRunning(node: NodeAddress, talosctl: Talosctl): Promise<RunningSystem> {
  const [talos, image, configuration] = await Promise.all([
    talosctl.version(node),
    readRunningImage(node, talosctl),
    talosctl.machineConfiguration(node, quick),
  ]);
  return { ...versionsIn(configuration), talos, schematic: image.schematic, image, configuration: () => configuration };
}

/** @throws ToolError if the node does not answer */
export async function readRunningImage(node: NodeAddress, talosctl: Talosctl): Promise<RunningImage> {
  const { stdout } = await talosctl.call(node, ["get", "extensions", "-o", "json"], quick);
  return imageOf(parseResources<"extensions">(stdout).map(({ spec }) => spec.metadata));
}

/** Returns the answers by node name, in the order of the nodes. */
export function observeRunning(
  nodes: readonly NodeAddress[],
  talosctl: Talosctl,
): Promise<Map<string, Observation<RunningSystem>>> {
  return observeEach(nodes, (node) => readRunning(node, talosctl));
}

/** Asks several nodes at a time. A silent node does not delay the others. */
export async function observeEach<T>(
  nodes: readonly NodeAddress[],
  ask: (node: NodeAddress) => Promise<T>,
): Promise<Map<string, Observation<T>>> {
  const answers = await mapConcurrently(
    nodes,
    atOnce,
    async (node) => [node.name, await observe(() => ask(node))] as const,
  );
  return new Map(answers);
}
