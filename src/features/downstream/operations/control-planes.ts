/**
 * Reads the control planes of a downstream cluster, and takes them away from their provider for a rollout.
 * Source: github.com/siderolabs/cluster-api-control-plane-provider-talos, v0.5.13: controllers/controlplane.go (which
 * machines match), controllers/taloscontrolplane_controller.go (does nothing for a paused object; `status.initialized`).
 */
import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../../config/schema-tree.ts";
import type { MachineObject } from "../../../operations/clients/custom-objects.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { fieldManager, type Kubectl, listObjects, listType, readObject } from "../../../operations/clients/kubectl.ts";
import type { NamespacedObject } from "../../../operations/clients/objects.ts";
import { type Machine, machineOf, machinesIn } from "../../../operations/managed/machines.ts";

const pauseAnnotation = "cluster.x-k8s.io/paused";
/** Tells Orrery's pause from that of a user. */
const pausedBy = "orrery";
/** Marks a new machine until it has passed the health gate. */
export const trialAnnotation = "orrery/on-trial";
export const clonedFrom = "cluster.x-k8s.io/cloned-from-name";
const configType = "talosconfigs.bootstrap.cluster.x-k8s.io";

/** The specification of a TalosControlPlane. */
export interface ControlPlaneSpec {
  version: string;
  replicas: number;
  infrastructureTemplate: { apiVersion: string; kind: string; name: string };
  controlPlaneConfig: { controlplane: object };
}

export type ControlPlaneObject = NamespacedObject & {
  spec: ControlPlaneSpec;
  status?: { initialized?: boolean; version?: string };
};

export interface ControlPlane extends Machine {
  isOnTrial: boolean;
  matches(spec: ControlPlaneSpec): boolean;
}

/** Returns the resource type of a kind: `proxmoxmachines.infrastructure.cluster.x-k8s.io`. */
export function typeOfKind(apiVersion: string, kind: string): string {
  return `${kind.toLowerCase()}s.${apiVersion.split("/")[0]}`;
}

export async function readOwner(kubectl: Kubectl, cluster: string): Promise<ControlPlaneObject | undefined> {
  return (await listType<ControlPlaneObject>(kubectl, resourceTypes.controlPlane)).find(
    ({ metadata }) => metadata.namespace === cluster && metadata.name === `${cluster}-control-plane`,
  );
}

/** Returns the oldest first. */
export async function readControlPlanes(kubectl: Kubectl, owner: ControlPlaneObject): Promise<ControlPlane[]> {
  const { namespace } = owner.metadata;
  const { apiVersion, kind } = owner.spec.infrastructureTemplate;
  const list = (type: string) =>
    listObjects<NamespacedObject & { spec: object }>(kubectl, type, "--namespace", namespace);
  // A machine is created after its other objects, so it is read before them.
  const machines = await listObjects<MachineObject>(kubectl, ...machinesIn(namespace));
  const [vms, configs] = await Promise.all([
    list(typeOfKind(apiVersion, kind.replace(/Template$/, ""))),
    list(configType),
  ]);
  return machines
    .toSorted((a, b) => Date.parse(a.metadata.creationTimestamp) - Date.parse(b.metadata.creationTimestamp))
    .map((object): ControlPlane => {
      const { version, infrastructureRef, bootstrap } = object.spec;
      const vm = vms.find(({ metadata }) => metadata.name === infrastructureRef?.name);
      const config = configs.find(({ metadata }) => metadata.name === bootstrap?.configRef?.name);
      const template = vm?.metadata.annotations?.[clonedFrom];
      return {
        ...machineOf(object),
        isOnTrial: trialAnnotation in (object.metadata.annotations ?? {}),
        matches: (spec) =>
          version === spec.version &&
          (template === undefined || template === spec.infrastructureTemplate.name) &&
          (!config || isDeepStrictEqual(config.spec, spec.controlPlaneConfig.controlplane)),
      };
    })
    .filter(({ controlPlane }) => controlPlane);
}

export function isHeld({ metadata }: ControlPlaneObject): boolean {
  return metadata.annotations?.[pauseAnnotation] === pausedBy;
}

/** Returns whether the provider keeps machines that differ from this specification of a TalosControlPlane. */
export function waitsForUp(spec: unknown): boolean {
  return valueAt(spec, ["rolloutStrategy", "type"]) === "OnDelete";
}

/** Pauses the provider. @throws Error if a user or another tool has paused it */
export async function hold(kubectl: Kubectl, owner: ControlPlaneObject): Promise<void> {
  const { namespace, name, annotations = {} } = owner.metadata;
  type Cluster = { spec: { paused?: boolean } };
  const cluster = await readObject<Cluster>(kubectl, resourceTypes.cluster, namespace, "--namespace", namespace);
  if (cluster?.spec.paused) throw new Error("Cluster API is paused for the cluster");
  if (isHeld(owner)) return;
  if (pauseAnnotation in annotations) throw new Error(`remove the annotation ${pauseAnnotation} from ${name} first`);
  await setPause(kubectl, owner, pausedBy);
}

/**
 * Ends the pause, unless the provider would then delete a machine, or add an unchecked one. Returns whether it has ended.
 * @param replicas number in a specification that the provider must have been given. @default none is expected
 */
export async function release(kubectl: Kubectl, cluster: string, replicas?: number): Promise<boolean> {
  const owner = await readOwner(kubectl, cluster);
  if (!owner || !isHeld(owner)) return true;
  const { spec } = owner;
  const machines = await readControlPlanes(kubectl, owner);
  const keepsOld = replicas === undefined && waitsForUp(spec) && machines.length === spec.replicas;
  const stays = (machine: ControlPlane): boolean => (keepsOld || machine.matches(spec)) && !machine.isOnTrial;
  if (spec.replicas !== (replicas ?? spec.replicas) || machines.length > spec.replicas || !machines.every(stays))
    return false;
  await setPause(kubectl, owner, null);
  return true;
}

/** Ends the pause for a cluster that is being deleted. The provider only deletes its machines while it runs. */
export async function abandon(kubectl: Kubectl, cluster: string): Promise<void> {
  const owner = await readOwner(kubectl, cluster);
  if (owner && isHeld(owner)) await setPause(kubectl, owner, null);
}

async function setPause(kubectl: Kubectl, { metadata }: ControlPlaneObject, value: string | null): Promise<void> {
  const place = [resourceTypes.controlPlane, metadata.name, "--namespace", metadata.namespace];
  const patch = JSON.stringify({ metadata: { annotations: { [pauseAnnotation]: value } } });
  await kubectl("patch", ...place, "--type", "merge", "--patch", patch, fieldManager);
}
