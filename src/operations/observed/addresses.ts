import { observe } from "../../model/observation.ts";
import { splitOffline } from "../../model/offline.ts";
import type { RunningCluster } from "../clients/cluster-tools.ts";
import { ClusterTools } from "../clients/cluster-tools.ts";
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
    const seen = await observe(() =>
      new ClusterTools(cluster).use((tools) => displacedTo({ ...node, maintenanceAddress }, tools)),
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
  const tools = new ClusterTools({ name: "", talos, nodes: [], talosconfig: async () => talosconfig() });
  return (await observe(() => tools.use(({ talosctl }) => talosctl.machineStatus({ name: address, address })))).isKnown;
}
