/** Reads which namespaces belong to tenants of Capsule. */

import type { Deployed, KubernetesObject } from "../../../model/facts.ts";
import { explained } from "../../../model/message.ts";
import { type Observation, observe } from "../../../model/observation.ts";
import { type Kubectl, listObjects } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { NoCredentialsError, reachDownstream } from "../../../operations/managed/downstream-cluster.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import { stoppedBy } from "../../../util/run-tool.ts";
import { belongsToTenant } from "../../backups/operations/data/tenant-key.ts";

/** @param downstream name of a cluster. @default the cluster of the stack */
export type TenantReader = (downstream?: string) => Promise<Observation<string[]>>;

export function tenantReader(name: string, deployed: Deployed, timeoutSeconds: number): TenantReader {
  return (downstream) =>
    observe(() => {
      const signal = AbortSignal.timeout(timeoutSeconds * 1000);
      const { kubectl } = new LiveCluster(clusterInState(deployed, name), { signal });
      return downstream === undefined
        ? tenantsIn(kubectl)
        : stoppedBy(signal, () => downstreamTenants(kubectl, downstream));
    });
}

/** A cluster that does not exist yet has no tenants. */
export function downstreamTenants(management: Kubectl, cluster: string): Promise<string[]> {
  return reachDownstream(management, cluster).then(
    ({ kubectl }) => explained("its Kubernetes API", tenantsIn(kubectl)),
    (error: unknown) => (error instanceof NoCredentialsError ? [] : Promise.reject(error)),
  );
}

async function tenantsIn(kubectl: Kubectl): Promise<string[]> {
  const found = await listObjects<KubernetesObject>(kubectl, "namespaces");
  return found.filter(belongsToTenant).map(({ metadata }) => metadata.name);
}
