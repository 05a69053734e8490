import type { GateNode } from "../clients/cluster-nodes.ts";
import type { OperationOptions, Tools } from "../clients/cluster-tools.ts";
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
  { talosctl, write }: Tools,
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
    const file = await write(`${node.name}-pending.yaml`, configuration);
    await talosctl.call(node, ["apply-config", "--mode", "auto", "--file", file]);
    await changes.after(node.name);
  }
}
