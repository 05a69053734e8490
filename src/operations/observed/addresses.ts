import { observe } from "../../model/observation.ts";
import { splitOffline } from "../../model/offline.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { displacedTo } from "./find-machine.ts";
import type { StoredCluster } from "./stored-state.ts";

/**
 * Returns a cluster with the nodes that have had a configuration, at their current addresses. Only queries the nodes
 * whose address an unfinished `up` is changing.
 */
export async function locatedCluster(
  name: string,
  stored: StoredCluster | undefined,
  talosconfig: () => Promise<string>,
): Promise<RunningCluster> {
  const talos = stored?.release?.talos ?? "";
  const configured = stored?.nodes.filter(({ address, isUnfinished }) => address || !isUnfinished) ?? [];
  const nodes = configured.map(
    async ({ name, role = "controlplane", addresses: [old = ""], nextAddress = old, isOffline }) => {
      if (isOffline) return { name, role, address: old, isOffline };
      const isBehind = nextAddress !== old && (await runsAt(old, talos, talosconfig));
      return { name, role, address: isBehind ? old : nextAddress };
    },
  );
  return { name, talos, ...splitOffline(await Promise.all(nodes)), talosconfig };
}

/** Returns the addresses of the nodes that run at their `maintenanceAddress`, by their names. */
export async function findDisplaced(
  cluster: RunningCluster,
  maintenanceAddressOf: (node: string) => string | undefined,
): Promise<Map<string, string>> {
  const found = cluster.nodes.map(async (node): Promise<[string, string][]> => {
    const maintenanceAddress = maintenanceAddressOf(node.name) ?? node.address;
    if (maintenanceAddress === node.address) return [];
    const seen = await observe(async () =>
      displacedTo({ ...node, maintenanceAddress }, await new LiveCluster(cluster).connect()),
    );
    // Without an answer, the node keeps its own address, where the caller's next request shows whether it runs.
    return seen.isKnown && seen.value ? [[node.name, seen.value]] : [];
  });
  return new Map((await Promise.all(found)).flat());
}

/** Returns whether a machine at an address accepts the credentials of the cluster. */
export async function runsAt(
  address: string,
  talos: string,
  talosconfig: () => string | Promise<string>,
): Promise<boolean> {
  const live = new LiveCluster({ name: "", talos, nodes: [], talosconfig: async () => talosconfig() });
  const ask = async () => (await live.connect()).talosctl.machineStatus({ name: address, address });
  return (await observe(ask)).isKnown;
}
