/** Queries the running cluster for the facts that safety checks need, before the Pulumi program registers resources. */

import { clusterLabel } from "../../model/downstream-names.ts";
import type { Deployed, KubernetesObject } from "../../model/facts.ts";
import { type Observation, observe } from "../../model/observation.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { listAt } from "../../talos/config/patches/stack-patches.ts";
import type { StartCheck } from "../addons/start-check.ts";
import { controlPlanesOf } from "../clients/cluster-nodes.ts";
import { ClusterTools, type Tools } from "../clients/cluster-tools.ts";
import type { MachineObject } from "../clients/custom-objects.ts";
import { engineTypes, resourceTypes } from "../clients/custom-objects.ts";
import { listObjects, listType } from "../clients/kubectl.ts";
import type { NodeObject } from "../clients/objects.ts";
import { clusterInState } from "../observed/deployed-nodes.ts";
import { type Osd, readOsds } from "../observed/storage/osd-disks.ts";
import { type PlacedReplica, readReplicasOn } from "../observed/storage/replica-disks.ts";
import { claimsBoundTo, readVolumeCopies } from "../observed/storage/volume-copies.ts";

export interface LiveFacts {
  /** Pod ranges of each registered node. */
  podRanges: () => Promise<Observation<Record<string, string[]>>>;
  /** Pod ranges in the configuration of a control plane. */
  podSubnets: () => Promise<Observation<string[]>>;
  /** DaemonSets and Deployments of all namespaces. */
  workloads: () => Promise<Observation<KubernetesObject[]>>;
  /** OSDs of Rook in all namespaces. */
  osds: () => Promise<Observation<Osd[]>>;
  /** Longhorn replicas on a node. */
  replicas: (node: string) => Promise<Observation<PlacedReplica[]>>;
  /** Claims whose volumes only exist on a control plane. */
  claimsOnControlPlanes: () => Promise<Observation<string[]>>;
  /** The nodes on which each volume has its data. @param offline names of the nodes that are offline */
  volumeCopies: (offline: readonly string[]) => Promise<Observation<Awaited<ReturnType<typeof readVolumeCopies>>>>;
  /** Why the software of an add-on does not work. */
  startReasons: (start: StartCheck, namespace: string) => Promise<Observation<string[]>>;
  /** Downstream control planes that Cluster API knows by another name than etcd does. */
  misnamedMachines: () => Promise<Observation<string[]>>;
  /** Secrets with the label of a downstream cluster. */
  downstreamSecrets: () => Promise<Observation<KubernetesObject[]>>;
  /** Applications of Argo CD in all namespaces. */
  applications: () => Promise<Observation<KubernetesObject[]>>;
  /** PushSecrets of all namespaces. */
  pushSecrets: () => Promise<Observation<KubernetesObject[]>>;
  /** TalosControlPlanes of all namespaces. */
  talosControlPlanes: () => Promise<Observation<KubernetesObject[]>>;
}

export function liveFacts(name: string, deployed: Deployed, timeoutSeconds: number): LiveFacts {
  const cluster = clusterInState(deployed, name);
  const nodes = controlPlanesOf(cluster.nodes);
  const reader =
    <T>(read: (tools: Tools) => Promise<T>) =>
    () =>
      observe(() => new ClusterTools(cluster, AbortSignal.timeout(timeoutSeconds * 1000)).use(read));
  return {
    podRanges: reader(async ({ kubectl }) => {
      const found = await listObjects<NodeObject>((await kubectl()).kubectl, "nodes");
      return Object.fromEntries(found.map(({ metadata, spec }) => [metadata.name, spec?.podCIDRs ?? []]));
    }),
    podSubnets: reader(async ({ talosctl }) => {
      const text = await Promise.any(nodes.map((node) => talosctl.machineConfiguration(node, { timeoutSeconds: 10 })));
      return listAt<string>(mainDocumentOf(text), "cluster.network.podSubnets");
    }),
    workloads: reader(async ({ kubectl }) => {
      const api = await kubectl();
      const lists = ["daemonsets", "deployments"].map((type) => listType<KubernetesObject>(api.kubectl, type));
      return (await Promise.all(lists)).flat();
    }),
    osds: reader(async ({ kubectl }) => readOsds((await kubectl()).kubectl)),
    replicas: (node) => reader(async ({ kubectl }) => readReplicasOn((await kubectl()).kubectl, node))(),
    claimsOnControlPlanes: reader(async ({ kubectl }) => {
      const api = await kubectl();
      return claimsBoundTo(
        api.kubectl,
        nodes.map((node) => node.name),
      );
    }),
    volumeCopies: (offline) => reader(async ({ kubectl }) => readVolumeCopies((await kubectl()).kubectl, offline))(),
    startReasons: (start, namespace) =>
      reader(async ({ kubectl }) => start.reasons((await kubectl()).kubectl, namespace))(),
    misnamedMachines: reader(async ({ kubectl }) => {
      const machines = await listType<MachineObject>((await kubectl()).kubectl, resourceTypes.machine);
      return machines.filter(isMisnamedMachine).map(({ metadata }) => metadata.name);
    }),
    downstreamSecrets: reader(async ({ kubectl }) =>
      listObjects<KubernetesObject>(
        (await kubectl()).kubectl,
        "secrets",
        "--all-namespaces",
        "--selector",
        clusterLabel,
      ),
    ),
    applications: reader(async ({ kubectl }) =>
      listType<KubernetesObject>((await kubectl()).kubectl, engineTypes.argocd),
    ),
    pushSecrets: reader(async ({ kubectl }) =>
      listType<KubernetesObject>((await kubectl()).kubectl, "pushsecrets.external-secrets.io"),
    ),
    talosControlPlanes: reader(async ({ kubectl }) =>
      listType<KubernetesObject>((await kubectl()).kubectl, resourceTypes.controlPlane),
    ),
  };
}

export function isMisnamedMachine({ metadata, spec, status }: MachineObject): boolean {
  const isControlPlane = "cluster.x-k8s.io/control-plane" in (metadata.labels ?? {});
  if (!isControlPlane || spec.infrastructureRef?.kind !== "ProxmoxMachine" || !status?.nodeRef) return false;
  const hostname = status.addresses?.find(({ type }) => type === "Hostname");
  return hostname !== undefined && hostname.address !== status.nodeRef.name;
}
