import type { StackFiles } from "../../config/index.ts";
import type { NodePlan } from "../../model/facts.ts";
import type { Located, Observed, ObservedNode } from "../../model/observed.ts";
import { ignoreToolError } from "../../operations/clients/errors.ts";
import { LiveCluster } from "../../operations/clients/live-cluster.ts";
import { runsAt } from "../../operations/observed/addresses.ts";
import { clusterInState } from "../../operations/observed/deployed-nodes.ts";
import { displacedTo, hasLeftMaintenance } from "../../operations/observed/find-machine.ts";
import { answerOf } from "../../operations/observed/liveness/talos-probe.ts";
import { planNodes } from "../../talos/nodes/node-plan.ts";
import { subnetWith } from "../plan/guards/network/address-changes.ts";
import { planAddresses } from "../plan/network/addresses.ts";

/**
 * Finds the address at which each bare-metal machine answers now, which can differ from the one in the state:
 * - its new address, if an `up` was interrupted while it changed the address (`hasMoved`)
 * - its `maintenanceAddress`, although it has a configuration (`foundAt`)
 * - none, if its old address is outside the planned subnets and no Talos answers there (`isReset`)
 */
export async function withLocatedMachines(deployed: Observed, stack: string, files: StackFiles): Promise<Located> {
  const config = files.clusters[stack];
  const { talosconfig } = deployed;
  const talos = (deployed.release ?? files.shared.releases[config?.release ?? ""])?.talos;
  const machines = [...deployed.nodes].filter(([, { vmId }]) => vmId === undefined);
  if (!config || !talos || !talosconfig || machines.length + config.metal.length === 0)
    return { ...deployed, isLocated: true };
  const { plan } = planAddresses(config, files.shared, stack);
  const planned = planNodes(config, files.shared, plan, deployed.nodes).nodes;
  const live = new LiveCluster({ ...clusterInState(deployed), talos });

  const locate = async (name: string, node: ObservedNode): Promise<Partial<ObservedNode>> => {
    const { address, nextAddress = address } = node;
    if (!address || !nextAddress) return {};
    const isInSubnet = subnetWith(plan, address);
    if (isInSubnet && nextAddress !== address && (await runsAt(nextAddress, talos, talosconfig)))
      return { hasMoved: true };
    // For a node that has left the stack file, use the maintenance address in the state.
    const own = planned.find((each) => each.name === name);
    const { maintenanceAddress = address } = own?.metal ?? node;
    const isElsewhere = ![address, own?.addresses[0]].includes(maintenanceAddress) && !own?.isOffline;
    if (isElsewhere) {
      const found = live.connect().then((tools) => displacedTo({ name, address, maintenanceAddress }, tools));
      const foundAt = await found.catch(ignoreToolError);
      if (foundAt) return { foundAt };
    }
    if (isInSubnet) return {};
    // Count the machine as reset if no Talos answers at its old address. The old subnet often has no route, or belongs
    // to other machines.
    const { kind } = await answerOf({ name, address }, (await live.connect()).talosctl);
    return kind === "running" || kind === "error" ? {} : { isReset: true };
  };

  /**
   * Returns whether a machine has left its maintenance address. A hook on its Talos configuration later checks that the
   * machine at the new address is this node.
   */
  const hasArrived = async ({
    name,
    role,
    metal,
    addresses: [address = ""],
    isOffline,
  }: NodePlan): Promise<boolean> => {
    const isRecorded = deployed.nodes.get(name)?.address !== undefined;
    if (!metal || metal.maintenanceAddress === address || isOffline || (isRecorded && deployed.isBootstrapped))
      return false;
    const node = { name, address, maintenanceAddress: metal.maintenanceAddress, role, isRecorded };
    const hasLeft = live.connect().then((tools) => hasLeftMaintenance(node, tools));
    return (await hasLeft.catch(ignoreToolError)) ?? false;
  };

  const [located, arrivals] = await Promise.all([
    Promise.all(machines.map(async ([name, node]) => [name, { ...node, ...(await locate(name, node)) }] as const)),
    Promise.all(planned.map(async (node) => ((await hasArrived(node)) ? [node.name] : []))),
  ]);
  return {
    ...deployed,
    nodes: new Map([...deployed.nodes, ...located]),
    arrived: new Set(arrivals.flat()),
    isLocated: true,
  };
}
