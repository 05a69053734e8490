/** Finds the machine of a node. Without a configuration, bare metal can have another address. */
import type { Tools } from "../clients/cluster-tools.ts";
import type { MachineStatus, NodeAddress } from "../clients/talosctl.ts";
import type { GateNode } from "../health/health.ts";

export interface Machine {
  at: NodeAddress;
  status: MachineStatus;
}

/** Asks a node at its address, or where it waits without a configuration. Returns undefined if it does not answer. */
export async function findMachine(node: GateNode, { talosctl }: Pick<Tools, "talosctl">): Promise<Machine | undefined> {
  const { name, maintenanceAddress, macAddresses = [] } = node;
  const status = await talosctl.anyStatus(node).catch(() => undefined);
  if (status) return { at: node, status };
  if (maintenanceAddress === undefined || macAddresses.length === 0) return undefined;
  const at = { name, address: maintenanceAddress };
  const waiting = await talosctl.anyStatus(at).catch(() => undefined);
  if (waiting?.stage !== "maintenance") return undefined;
  // Another machine can have got the address since, and an installation would erase its disk.
  const links = (await talosctl.links(at).catch(() => [])).flat();
  return macAddresses.some((address) => links.includes(address.toLowerCase())) ? { at, status: waiting } : undefined;
}

/**
 * Returns why a configured node with `maintenanceAddress` cannot get another configuration, which the provider would send to
 * that address. Returns undefined if its installation has failed, so that it waits there again.
 */
export async function movedProblem(node: GateNode, tools: Pick<Tools, "talosctl">): Promise<string | undefined> {
  const found = await findMachine(node, tools);
  if (found && found.at.address === node.maintenanceAddress) return undefined;
  const stage = found?.status.stage;
  const remove = "remove its `maintenanceAddress` from the stack file";
  if (stage === "installing") return "it is still installing Talos; wait until that has succeeded or failed";
  if (stage !== undefined) return `it now has the address ${node.address}; ${remove}`;
  return (
    `it does not answer at ${node.address}; if it is installed, ${remove}; ` +
    `if it is in maintenance mode at ${node.maintenanceAddress}, set its \`macAddress\`, by which it is recognized there`
  );
}
