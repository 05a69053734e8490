import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { gateOnly, NodeChanges } from "../gate/node-changes.ts";

export interface PendingConfiguration {
  node: GateNode;
  configuration: string;
  /** Progress message. */
  reason: string;
}

/** Applies machine configurations outside of Pulumi, one node at a time, with the usual health checks and drains. */
export async function applyThroughGate(
  pending: readonly PendingConfiguration[],
  options: OperationOptions,
  { talosctl }: Tools,
): Promise<void> {
  const changes = new NodeChanges({
    ...options,
    // The caller does the upgrade.
    ...gateOnly,
    machineConfiguration: async (name) => pending.find(({ node }) => node.name === name)?.configuration ?? "",
  });
  for (const { node, configuration, reason } of pending) {
    options.log(`${node.name}: ${reason}`);
    await changes.before(node.name, node.address);
    await talosctl.applyConfiguration(node, configuration, ["--mode", "auto"]);
    await changes.after(node.name);
  }
}
