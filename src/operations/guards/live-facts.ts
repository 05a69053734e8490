/** Queries the running cluster for the facts that safety checks need, before the Pulumi program registers resources. */

import { clusterLabel } from "../../model/downstream-names.ts";
import type { Deployed, KubernetesObject } from "../../model/facts.ts";
import { type Observation, observe } from "../../model/observation.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { listAt } from "../../talos/config/patches/stack-patches.ts";
import type { StartCheck } from "../addons/start-check.ts";
import { controlPlanesOf } from "../clients/cluster-nodes.ts";
import type { MachineObject } from "../clients/custom-objects.ts";
import { engineTypes, resourceTypes } from "../clients/custom-objects.ts";
import { type Kubectl, listObjects, listType } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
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
  /** Downstream control plane Machines whose host name in Cluster API differs from their node name. */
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
  const names = nodes.map((node) => node.name);
  // Each read has its own time limit.
  const live = () => new LiveCluster(cluster, { seconds: timeoutSeconds });
  const ask = <T>(read: (kubectl: Kubectl) => Promise<T>) =>
    observe(async () => {
      const { kubeconfig, kubectl } = await live().connect();
      // Fail here if Talos is down, so that no read takes that for an answer of Kubernetes.
      await kubeconfig();
      return read(kubectl);
    });
  const list = (...types: string[]) =>
    ask(async (kubectl) => (await Promise.all(types.map((type) => listType<KubernetesObject>(kubectl, type)))).flat());
  return {
    podRanges: () =>
      ask(async (kubectl) => {
        const found = await listObjects<NodeObject>(kubectl, "nodes");
        return Object.fromEntries(found.map(({ metadata, spec }) => [metadata.name, spec?.podCIDRs ?? []]));
      }),
    podSubnets: () =>
      observe(async () => {
        const { talosctl } = await live().connect();
        const texts = nodes.map((node) => talosctl.machineConfiguration(node, { timeoutSeconds: 10 }));
        return listAt<string>(mainDocumentOf(await Promise.any(texts)), "cluster.network.podSubnets");
      }),
    workloads: () => list("daemonsets", "deployments"),
    osds: () => ask(readOsds),
    replicas: (node) => ask((kubectl) => readReplicasOn(kubectl, node)),
    claimsOnControlPlanes: () => ask((kubectl) => claimsBoundTo(kubectl, names)),
    volumeCopies: (offline) => ask((kubectl) => readVolumeCopies(kubectl, offline)),
    startReasons: (start, namespace) => ask((kubectl) => start.reasons(kubectl, namespace)),
    misnamedMachines: () =>
      ask(async (kubectl) => {
        const machines = await listType<MachineObject>(kubectl, resourceTypes.machine);
        return machines.filter(isMisnamedMachine).map(({ metadata }) => metadata.name);
      }),
    downstreamSecrets: () =>
      ask((kubectl) =>
        listObjects<KubernetesObject>(kubectl, "secrets", "--all-namespaces", "--selector", clusterLabel),
      ),
    applications: () => list(engineTypes.argocd),
    pushSecrets: () => list("pushsecrets.external-secrets.io"),
    talosControlPlanes: () => list(resourceTypes.controlPlane),
  };
}

export function isMisnamedMachine({ metadata, spec, status }: MachineObject): boolean {
  const isControlPlane = "cluster.x-k8s.io/control-plane" in (metadata.labels ?? {});
  if (!isControlPlane || spec.infrastructureRef?.kind !== "ProxmoxMachine" || !status?.nodeRef) return false;
  const hostname = status.addresses?.find(({ type }) => type === "Hostname");
  return hostname !== undefined && hostname.address !== status.nodeRef.name;
}
