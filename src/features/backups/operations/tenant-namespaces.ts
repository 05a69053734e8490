/** Reads which namespaces belong to tenants of Capsule. */

import type { Deployed, KubernetesObject } from "../../../model/facts.ts";
import { type Observation, observe } from "../../../model/observation.ts";
import { ClusterTools } from "../../../operations/clients/cluster-tools.ts";
import { type Kubectl, listObjects } from "../../../operations/clients/kubectl.ts";
import { inDownstream, managementOf, NoCredentialsError } from "../../../operations/managed/running-cluster.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import { stoppedBy } from "../../../util/run-tool.ts";
import { belongsToTenant } from "../../backups/operations/data/tenant-key.ts";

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
