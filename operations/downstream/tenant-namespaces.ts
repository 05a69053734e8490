/** Reads which namespaces belong to tenants of Capsule. */
import { stoppedBy } from "../../machines/tools/run-tool.ts";
import type { Deployed, KubernetesObject } from "../../model/facts.ts";
import { belongsToTenant } from "../backup/data/tenant-key.ts";
import { ClusterTools } from "../clients/cluster-tools.ts";
import { type Kubectl, listObjects } from "../clients/kubectl.ts";
import { clusterInState } from "../observed/deployed-nodes.ts";
import { type Observation, observe } from "../observed/observation.ts";
import { inDownstream, managementOf, NoCredentialsError } from "./running-cluster.ts";

/** @param downstream name of a cluster. @default the cluster of the stack */
export type TenantReader = (downstream?: string) => Promise<Observation<string[]>>;

export function tenantReader(name: string, deployed: Deployed, timeoutSeconds: number): TenantReader {
  return (downstream) =>
    observe(() => {
      const [cluster, signal] = [clusterInState(deployed, name), AbortSignal.timeout(timeoutSeconds * 1000)];
      const { kubectl } = managementOf(cluster, new ClusterTools(cluster, signal));
      return downstream === undefined
        ? tenantsIn(kubectl)
        : stoppedBy(signal, () => downstreamTenants(kubectl, downstream));
    });
}

/** A cluster that does not exist yet has no tenants. */
export function downstreamTenants(management: Kubectl, cluster: string): Promise<string[]> {
  return inDownstream(management, cluster, tenantsIn).catch((error: unknown) =>
    error instanceof NoCredentialsError ? [] : Promise.reject(error),
  );
}

async function tenantsIn(kubectl: Kubectl): Promise<string[]> {
  const found = await listObjects<KubernetesObject>(kubectl, "namespaces");
  return found.filter(belongsToTenant).map(({ metadata }) => metadata.name);
}
