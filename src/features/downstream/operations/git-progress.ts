/** Reads how far Cluster API has rolled out a pushed commit. */
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { type Kubectl, listType } from "../../../operations/clients/kubectl.ts";
import { type Machine, parseMachines } from "../../../operations/managed/machines.ts";
import { readWaits } from "./control-plane-waits.ts";
import type { ControlPlaneObject } from "./control-planes.ts";
import { readClusters } from "./pause.ts";

export interface Pool {
  metadata: { namespace: string; generation?: number };
  spec: { replicas?: number };
  status?: { observedGeneration?: number; upToDateReplicas?: number };
}

interface DownstreamProgress {
  waits: Awaited<ReturnType<typeof readWaits>>;
  objects: Awaited<ReturnType<typeof readClusters>>;
  owners: ControlPlaneObject[];
  pools: Pool[];
  machines: Machine[];
}

export async function readProgress(kubectl: Kubectl, clusters: readonly string[]): Promise<DownstreamProgress> {
  const waits = await readWaits(kubectl, clusters);
  const objects = await readClusters(kubectl);
  const owners = await listType<ControlPlaneObject>(kubectl, resourceTypes.controlPlane);
  const pools = await listType<Pool>(kubectl, "machinedeployments.cluster.x-k8s.io");
  const machines = parseMachines(await kubectl("get", resourceTypes.machine, "--all-namespaces", "--output", "json"));
  return { waits, objects, owners, pools, machines };
}
