/** Reads the live objects that can depend on an add-on, for the rules in this folder. */
import { explained, messageOf } from "../../model/message.ts";
import { mapConcurrently } from "../../model/worker-pool.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { failedWith } from "../clients/errors.ts";
import { type Kubectl, listObjects } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { NoCredentialsError, reachDownstream } from "../managed/downstream-cluster.ts";
import type { LiveObject } from "../observed/owner-inventory.ts";

const typesAtOnce = 4;
const timeoutSeconds = 60;

/** Objects by resource type. */
export type Live = ReadonlyMap<string, readonly LiveObject[]>;

/** Lists objects in a cluster, or in the named downstream cluster. Throws if the cluster does not answer. */
export type LiveReader = (types: readonly string[], downstream: string | undefined) => Promise<Live>;

/**
 * Returns a reader that tries the control plane addresses in Pulumi's state, and then those in the stack file. After a
 * move to another subnet, the state still has the old addresses.
 * @param cluster with the addresses in the state
 */
export function liveReader(
  cluster: RunningCluster,
  planned: readonly GateNode[],
  connect: (cluster: RunningCluster) => LiveReader = readerOf,
): LiveReader {
  const nodes = cluster.nodes.map((node) => ({ ...node, ...planned.find(({ name }) => name === node.name) }));
  const hasMoved = nodes.some(
    ({ role, address }, index) => role === "controlplane" && address !== cluster.nodes[index]?.address,
  );
  if (!hasMoved) return connect(cluster);
  const hint = "if you have reset a machine for another subnet, set its `maintenanceAddress`";
  return (...request) =>
    connect(cluster)(...request).catch((atOld: unknown) =>
      connect({ ...cluster, nodes })(...request).catch((atNew: unknown) => {
        throw new Error(`${messageOf(atOld)}; at the planned address: ${messageOf(atNew)}; ${hint}`);
      }),
    );
}

function readerOf(cluster: RunningCluster): LiveReader {
  return (types, downstream) =>
    readCluster(new LiveCluster(cluster, { seconds: timeoutSeconds }).kubectl, types, downstream);
}

/** Lists objects in a cluster or its downstream cluster. Finds none if Cluster API has not created the latter yet. */
export async function readCluster(kubectl: Kubectl, types: readonly string[], downstream?: string): Promise<Live> {
  if (!downstream) return readTypes(kubectl, types);
  try {
    const inside = await reachDownstream(kubectl, downstream);
    return await explained("its Kubernetes API", readTypes(inside.kubectl, types));
  } catch (error) {
    if (error instanceof NoCredentialsError) return new Map();
    throw error;
  }
}

/**
 * Returns the objects of each resource type, except those that are being deleted.
 * @throws Error if a request fails
 */
export async function readTypes(kubectl: Kubectl, types: readonly string[]): Promise<Live> {
  const read = async (type: string): Promise<[string, LiveObject[]]> => {
    const objects = await listObjects<LiveObject>(kubectl, type, "--all-namespaces", "--show-managed-fields").catch(
      (error: unknown) => {
        // A missing type has no objects. But kubectl reports the same error if API discovery fails, so rethrow it for
        // namespaces, which every cluster has.
        if (type === "namespaces" || !failedWith(error, "missing-type")) throw error;
        return [];
      },
    );
    return [type, objects.filter(({ metadata }) => metadata.deletionTimestamp === undefined)];
  };
  const first = await read("namespaces");
  const others = [...new Set(types)].filter((type) => type !== "namespaces");
  return new Map([first, ...(await mapConcurrently(others, typesAtOnce, read))]);
}
