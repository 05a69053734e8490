/**
 * Finds the downstream control planes that wait for `up` to replace them. This needs the management cluster, because
 * changes from Git and from tenants are not in the Pulumi state.
 */
import { orrery } from "../../../config/command-name.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { type Kubectl, listType } from "../../../operations/clients/kubectl.ts";
import type { NamespacedObject } from "../../../operations/clients/objects.ts";
import { type ControlPlaneObject, isHeld, readControlPlanes, waitsForUp } from "./control-planes.ts";
import type { MachineDeletion } from "./machine-loss.ts";
import { pauseOf, readClusters } from "./pause.ts";
import { tenantType } from "./tenant-clusters.ts";

export interface Wait extends MachineDeletion {
  cluster: string;
  /** Whether an earlier `up` has begun the replacement. */
  isUnfinished: boolean;
  /** Whether they get another Kubernetes version, which new workers must wait for. */
  changesVersion: boolean;
}

/**
 * Lists the downstream clusters whose control plane nodes wait for `up` to roll them out.
 * @param listed clusters of the stack file. Any other belongs to Orrery only if it has a `TenantCluster`.
 */
export async function readWaits(kubectl: Kubectl, listed: readonly string[]): Promise<Wait[]> {
  const isOwn = async (cluster: string): Promise<boolean> =>
    listed.includes(cluster) ||
    (await listType<NamespacedObject>(kubectl, tenantType)).some(({ metadata }) => metadata.name === cluster);
  const waitOf = async (owner: ControlPlaneObject): Promise<Wait[]> => {
    const { metadata, spec, status } = owner;
    const [cluster, isUnfinished] = [metadata.namespace, isHeld(owner)];
    if (metadata.deletionTimestamp || !(isUnfinished || waitsForUp(spec))) return [];
    const machines = (await readControlPlanes(kubectl, owner)).filter((each) => !each.deleting && !each.matches(spec));
    const { version = spec.version } = status ?? {};
    const changesVersion = version !== spec.version;
    const cause = changesVersion ? `Kubernetes ${version} -> ${spec.version}` : "change of their settings";
    const waits =
      isUnfinished ||
      (machines.length > 0 && (await isOwn(cluster)) && !pauseOf((await readClusters(kubectl)).get(cluster)));
    return waits ? [{ cluster, machines, cause, isUnfinished, changesVersion }] : [];
  };
  const owners = await listType<ControlPlaneObject>(kubectl, resourceTypes.controlPlane);
  return (await Promise.all(owners.map(waitOf))).flat();
}

/** @param stack of the management cluster */
export function describeWait(stack: string, { cluster, cause, isUnfinished, changesVersion }: Wait): string {
  const workers = changesVersion ? ", and the cluster gets no new workers until then" : "";
  const state = isUnfinished
    ? "has not finished, and their provider is paused"
    : `waits for \`up\` (${cause})${workers}`;
  return `the replacement of control plane nodes in the downstream cluster ${cluster} ${state}; run \`${orrery(`up ${stack}`)}\``;
}
