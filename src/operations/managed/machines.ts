/**
 * Reads the machines of a downstream cluster with the management cluster's `kubectl`.
 * Source: github.com/kubernetes-sigs/cluster-api, v1.12.10: api/core/v1beta2/machine_types.go (phases; the condition
 * Ready summarizes the others), common_types.go (label of control planes).
 */

import { clusterLabel } from "../../model/downstream-names.ts";
import type { MachineObject } from "../clients/custom-objects.ts";
import { resourceTypes } from "../clients/custom-objects.ts";
import type { Kubectl } from "../clients/kubectl.ts";

export const deleteAnnotation = "cluster.x-k8s.io/delete-machine";

/** Cluster API does not drain a machine that has an annotation with this prefix. The value says what it waits for. */
const drainHook = "pre-drain.delete.hook.machine.cluster.x-k8s.io";
export const lastCopyHook: string = `${drainHook}/orrery-last-copy`;
export const successorHook: string = `${drainHook}/orrery-successor`;

/**
 * Initial value of {@link lastCopyHook}, the hook that holds a machine until it is known not to have the only copy of a
 * volume. Every deletion has this value for a moment, so it does not mean that the machine has data.
 */
const unchecked = "its volumes have not been checked yet";

/** A MachineHealthCheck does not replace a machine with this annotation. Orrery sets it to `orrery`. */
export const skipAnnotation = "cluster.x-k8s.io/skip-remediation";

/** Returns the entry of `allowDataLoss` for a machine. */
export function machineEntry(cluster: string, machine: string): string {
  return `downstream/${cluster}/${machine}`;
}

export interface Machine {
  name: string;
  cluster: string;
  controlPlane: boolean;
  /** Name of its TalosControlPlane or MachineDeployment. */
  group: string;
  /** Name of the MachineSet of a worker. There is one for each template. @default none */
  set?: string;
  /** Name of its node; absent if it has never joined. */
  node?: string;
  /** Name of its VM, which differs from `name` for a control plane; absent until the machine reports it. */
  hostName?: string;
  /** IP address; absent until the machine reports one. */
  address?: string;
  /** Whether the machine is ready and is not being deleted. */
  ready: boolean;
  deleting: boolean;
  /** True if its deletion waits for a check of its volumes. @default false */
  isKept?: true;
  /** Whether all hooks have released it, and Cluster API evicts its pods. @default false */
  isDraining?: true;
  /** Whether it has the hook that delays its deletion until its volumes are checked. @default false */
  hasLastCopyHook?: true;
  /** Whether it has the annotation `delete-machine`, so that the next scale-down deletes it first. */
  goesFirst: boolean;
  phase: string;
  /** Message of Cluster API; empty if there is none. */
  message: string;
}

export async function machinesOf(kubectl: Kubectl, cluster: string): Promise<Machine[]> {
  return parseMachines(await kubectl("get", ...machinesIn(cluster), "--output", "json"));
}

/** Returns the arguments of kubectl that select the machines of a cluster. */
export function machinesIn(cluster: string): string[] {
  return [resourceTypes.machine, "--namespace", cluster, "--selector", `${clusterLabel}=${cluster}`];
}

export function parseMachines(text: string): Machine[] {
  const { items = [] } = JSON.parse(text) as { items?: MachineObject[] };
  return items.map(machineOf);
}

export function machineOf({ metadata, spec, status }: MachineObject): Machine {
  const condition = (type: string) => status?.conditions?.find((each) => each.type === type);
  const deleting = metadata.deletionTimestamp !== undefined;
  const shown = condition(deleting ? "Deleting" : "Ready") ?? condition("Ready");
  const { labels = {} } = metadata;
  const controlPlane = "cluster.x-k8s.io/control-plane" in labels;
  const set = labels["cluster.x-k8s.io/set-name"];
  // A worker that waits for its replacement has lost the deployment label, so derive the value from its name.
  const deployment = labels["cluster.x-k8s.io/deployment-name"] ?? (set ?? metadata.name).replace(/-[^-]+$/, "");
  return {
    name: metadata.name,
    cluster: spec.clusterName,
    controlPlane,
    group: controlPlane ? `${spec.clusterName}-control-plane` : deployment,
    set,
    node: status?.nodeRef?.name,
    hostName: status?.addresses?.find(({ type }) => type === "Hostname")?.address,
    address: status?.addresses?.find(({ type }) => type === "InternalIP" || type === "ExternalIP")?.address,
    ready: !deleting && condition("Ready")?.status === "True",
    deleting,
    ...(deleting && lastCopyHook in (metadata.annotations ?? {}) && { isKept: true }),
    ...(deleting && shown?.reason === "DrainingNode" && { isDraining: true }),
    ...(lastCopyHook in (metadata.annotations ?? {}) && { hasLastCopyHook: true }),
    goesFirst: deleteAnnotation in (metadata.annotations ?? {}),
    phase: status?.phase ?? "Pending",
    message: (deleting ? holdOf : exemptionOf)(metadata, spec.clusterName) || (shown?.message ?? ""),
  };
}

function holdOf({ name, annotations = {} }: MachineObject["metadata"], cluster: string): string | undefined {
  if (successorHook in annotations) return "it waits for its successor; list it in `replace`, and run `up`";
  const reason = annotations[lastCopyHook];
  if (reason === unchecked) return `${unchecked} by the Deployment ${cluster}-machines or by \`up\``;
  const wayOut = `run \`up\`, which releases it if no data is lost; otherwise copy the data to a PVC on another node or back it up, and only then delete the claims or set \`allowDataLoss: [${machineEntry(cluster, name)}]\``;
  return reason && `it is kept, because ${reason}; ${wayOut}`;
}

function exemptionOf({ name, annotations = {} }: MachineObject["metadata"], cluster: string): string | undefined {
  if (annotations[skipAnnotation] !== "orrery") return undefined;
  const wayOut = `repair it, list it in \`replace\` so that \`up\` checks its volumes, or set \`allowDataLoss: [${machineEntry(cluster, name)}]\``;
  return `it has failed, and is not replaced because it can have the only copy of a volume; ${wayOut}`;
}

/** Formats machines as text: `media-workers-x7k2p (Deleting: waiting for its volumes)`. */
export function describeMachines(machines: readonly Machine[]): string {
  return machines
    .map(({ name, phase, message }) => `${name} (${phase}${message ? `: ${message.replace(/\s+/g, " ")}` : ""})`)
    .join(", ");
}
