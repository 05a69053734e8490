/** Asks Talos about downstream machines. Cluster API only knows that their nodes have not appeared. */
import { downstreamCli } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import type { Kubectl } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { readDownstreamCluster } from "../../../operations/managed/downstream-cluster.ts";
import { machinesOf } from "../../../operations/managed/machines.ts";
import { diagnoseNodes, type NodeCause } from "../../../operations/observed/node-causes.ts";

/** Returns why the machines of a cluster are not ready. @throws Error if the management cluster does not answer */
export async function diagnoseMachines(kubectl: Kubectl, name: string): Promise<NodeCause[]> {
  const unready = (await machinesOf(kubectl, name)).flatMap(({ name, address, ready, deleting }) =>
    address && !ready && !deleting ? { name, address } : [],
  );
  if (unready.length === 0) return [];
  const { talosctl } = await new LiveCluster(await readDownstreamCluster({ kubectl, talos: "" }, name)).connect();
  const causes = await diagnoseNodes(unready, talosctl, talosctlOf(name));
  // Do not report unreachable machines, because this computer may simply have no route to a downstream cluster.
  return causes.filter(({ kind }) => kind !== "silent");
}

/** Returns the `talosctl` of a downstream cluster, for hints. */
export function talosctlOf(cluster: string): string {
  return downstreamCli("talosctl", `${hintedStack().replace(/\/.*/, "")}/${cluster}`);
}
