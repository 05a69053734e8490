/** `resume <downstream cluster>`, and what it shares with the restore of a management cluster. */

import type { ProjectRequest } from "../../../cli/command-line/arguments.ts";
import { type ClusterCommand, notDeployed, withStoredCluster } from "../../../cli/context/with-cluster.ts";
import { proxmoxOf } from "../../../cli/engine/proxmox.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { type DownstreamName, fullName } from "../../../cli/project/downstream-names.ts";
import { checkStackFiles } from "../../../config/load.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { types } from "../../../model/resource-types.ts";
import { chainOf } from "../../../model/urn.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import type { Client } from "../../../proxmox/group-access.ts";
import { type Resumed, Resumption } from "../operations/resumption.ts";

/** Time for the webhooks of Cluster API, which usually run already. */
const webhookSeconds = 120;

export async function resumeDownstream(
  name: DownstreamName,
  request: ProjectRequest,
  terminal: Terminal,
): Promise<Resumed & { cluster: string }> {
  const cluster = fullName(name);
  const resume = (found: ClusterCommand): Promise<Resumed> => resumptionOf(found, webhookSeconds).resume(name.cluster);
  return { cluster, ...((await withStoredCluster(cluster, request, terminal, resume)) ?? notDeployed(cluster)) };
}

export function resumedText({ cluster, wasPaused, forgotten, adopted }: Resumed & { cluster: string }): string {
  if (!wasPaused) return `Cluster API is not paused for ${cluster}`;
  return [
    ...forgotten.map((name) => `removed the machine ${name}, which had no VM`),
    ...adopted.map((name) => `created a machine for the VM ${name}`),
    `Cluster API manages ${cluster} again`,
  ].join("\n");
}

/** @param found a management cluster, or one of its downstream clusters */
export function resumptionOf(found: ClusterCommand, timeoutSeconds: number): Resumption {
  const { clusterState, downstream, cluster, log } = found;
  const deployed = [...clusterState.deployed.resources]
    .filter(({ urn, inputs }) => chainOf(urn).includes(types.downstreamClusters) && inputs?.kind && inputs.spec)
    .map(
      ({ inputs: { apiVersion, kind, metadata, spec } = {} }) =>
        ({ apiVersion, kind, metadata, spec }) as KubernetesObject,
    );
  const management = downstream?.management ?? new LiveCluster(cluster);
  return new Resumption({
    stack: clusterState.stack.name,
    management,
    proxmox: () => proxmoxFor(found),
    deployed,
    timeoutSeconds,
    log,
  });
}

export function proxmoxFor({ clusterState }: ClusterCommand): Promise<Client> {
  const { engine, name } = clusterState.stack;
  return proxmoxOf(engine, name, checkStackFiles(engine.folders.project).shared?.proxmox ?? clusterState.proxmox);
}
