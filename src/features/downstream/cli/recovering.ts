/** Restores downstream clusters, and protects their machines while their management cluster is recovered. */
import { type ClusterCommand, withStoredCluster } from "../../../cli/context/with-cluster.ts";
import { orrery } from "../../../config/command-name.ts";
import { observe } from "../../../model/observation.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { machinesOf } from "../../../operations/managed/machines.ts";
import type { Session } from "../../backups/cli/recover/session.ts";
import type { EtcdRestore, Recovering, RestoredEtcd } from "../../backups/cli/recovering.ts";
import type { DataReport } from "../../backups/cli/recovery-file/records.ts";
import { Restore } from "../../backups/operations/restore/restore.ts";
import { describePause, pauseOf, readClusters } from "../operations/pause.ts";
import { pauseInSnapshot } from "../operations/paused-snapshot.ts";
import { restoreDownstream } from "../operations/restore-cluster.ts";
import { downstreamRemains } from "./downstream-vms.ts";
import { proxmoxFor, resumptionOf } from "./resume-downstream.ts";

export default {
  async remains({ outputs }, config, list) {
    const clusters = (outputs.downstream as { clusters?: string[] } | undefined)?.clusters ?? [];
    const isManagement = clusters.length > 0 || config?.downstream?.proxmox !== undefined;
    return isManagement ? downstreamRemains(await list(), clusters, config?.id) : {};
  },
  async managedClusters({ stored }, kubeconfig) {
    if (!stored?.hasDownstream) return [];
    return [...(await readClusters(LiveCluster.at(kubeconfig).kubectl)).keys()];
  },
  restoreEtcd,
  beforeDeploy: requireResumed,
  missing: withoutEtcd,
} satisfies Recovering;

/** Restores a downstream cluster, or a management cluster whose Cluster API must stay paused meanwhile. */
async function restoreEtcd(
  found: ClusterCommand,
  options: EtcdRestore,
  checkSnapshot: () => Promise<void>,
): Promise<RestoredEtcd | undefined> {
  const { downstream, clusterState } = found;
  if (downstream) {
    const access = { management: downstream.management, proxmox: () => proxmoxFor(found) };
    return { continued: await restoreDownstream({ ...options, ...access, checkSnapshot, prepare: undefined }) };
  }
  if (!clusterState.stored?.hasDownstream) return undefined;
  const continued = await new Restore({ ...options, prepare: pauseInSnapshot }).run();
  const { clusters = [] } = (clusterState.outputs.downstream ?? {}) as { clusters?: string[] };
  return {
    continued,
    paused: await resumptionOf(found, options.healthTimeoutSeconds).afterRestore(options.snapshot ? clusters : []),
  };
}

/** A refresh would take the objects with which `resume` adopts the VMs out of the state. An earlier run can have paused. */
async function requireResumed({ request, terminal }: Session, stack: string): Promise<void> {
  const clusters = await withStoredCluster(stack, request, terminal, async ({ clusterState, cluster }) =>
    clusterState.stored?.hasDownstream ? readClusters(new LiveCluster(cluster).kubectl) : undefined,
  );
  const texts = [...(clusters ?? [])].flatMap(([name, object]) =>
    pauseOf(object) === "management-restore" ? describePause(stack, name, "management-restore") : [],
  );
  if (texts.length > 0) throw new Error(texts.join("\n"));
}

/** Names the downstream clusters whose new control planes wait for a snapshot. `up` does not wait for them. */
async function withoutEtcd({ request, terminal }: Session, stack: string): Promise<DataReport["missing"]> {
  const read = () =>
    withStoredCluster(stack, request, terminal, async ({ clusterState, cluster }) => {
      if (!clusterState.stored?.hasDownstream) return [];
      const { kubectl } = new LiveCluster(cluster);
      const describe = async (name: string): Promise<DataReport["missing"]> => {
        if ((await machinesOf(kubectl, name)).some(({ controlPlane, node }) => controlPlane && node)) return [];
        const next = orrery(`restore ${stack}/${name} --from latest --key <file>`);
        const reason = `the downstream cluster ${name} has not come back, because it has lost its control plane nodes; run ${next}`;
        return [{ item: `etcd of ${name}`, reason, isFailure: true }];
      };
      return (await Promise.all([...(await readClusters(kubectl)).keys()].map(describe))).flat();
    });
  const seen = await observe(read);
  if (seen.isKnown) return seen.value ?? [];
  return [{ item: "downstream clusters", reason: `cannot check them: ${seen.reason}`, isFailure: true }];
}
