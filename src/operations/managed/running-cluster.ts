/** Turns the Machines and Secrets of a downstream cluster into the `RunningCluster` that all operations take. */

import { type BootstrapConfig, installedTalos } from "../../model/downstream-talos.ts";
import type { KubeconfigPath } from "../../model/kubeconfig.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { ClusterTools, type RunningCluster } from "../clients/cluster-tools.ts";
import { resourceTypes } from "../clients/custom-objects.ts";
import { type Kubectl, kubectlFor, readObject, withKubectl } from "../clients/kubectl.ts";
import type { DataObject } from "../clients/objects.ts";
import { machinesOf } from "./machines.ts";

type CredentialFile = "kubeconfig" | "talosconfig";

type PlanesObject = { spec?: { replicas?: number; controlPlaneConfig?: { controlplane?: BootstrapConfig } } };

/** Access to a management cluster. */
export interface Management {
  /** Talos version that selects the `talosctl` binary if a downstream cluster's own version is unknown. */
  talos: string;
  kubectl: Kubectl;
}

export function managementOf(cluster: RunningCluster, tools: ClusterTools = new ClusterTools(cluster)): Management {
  return {
    talos: cluster.talos,
    kubectl: (...args) => tools.use(async ({ kubectl }) => (await kubectl()).kubectl(...args)),
  };
}

/**
 * Reads a downstream cluster's nodes from its management cluster.
 * Machines without an address are left out, because no operation can reach them.
 * @throws Error if the management cluster does not answer
 */
export async function readDownstreamCluster(management: Management, name: string): Promise<RunningCluster> {
  const [machines, planes] = await Promise.all([
    machinesOf(management.kubectl, name),
    readPlanes(management.kubectl, name),
  ]);
  const minor = installedTalos(planes?.spec?.controlPlaneConfig?.controlplane);
  const nodes = machines.flatMap(({ name, hostName = name, node = hostName, address, controlPlane }): GateNode[] =>
    address ? [{ name: node, address, role: controlPlane ? "controlplane" : "worker" }] : [],
  );
  return downstreamCluster({ ...management, talos: minor ?? management.talos }, name, nodes);
}

/** Returns the TalosControlPlane of a cluster. */
export function readPlanes(management: Kubectl, cluster: string): Promise<PlanesObject | undefined> {
  return readObject(management, resourceTypes.controlPlane, `${cluster}-control-plane`, "--namespace", cluster);
}

/**
 * Returns a downstream cluster whose nodes are already known.
 * Credentials are cached once they are read, so they stay available if the management cluster goes down.
 */
export function downstreamCluster({ talos, kubectl }: Management, name: string, nodes: GateNode[]): RunningCluster {
  const files: Partial<Record<CredentialFile, Promise<string>>> = {};
  const reader = (file: CredentialFile) => (): Promise<string> => {
    files[file] ??= readCredentials(kubectl, name, file);
    return files[file];
  };
  return { name, talos, nodes, talosconfig: reader("talosconfig"), storedKubeconfig: reader("kubeconfig") };
}

/** The management cluster has no Secret with the credentials of a downstream cluster, for example because it is new. */
export class NoCredentialsError extends Error {}

/** @throws NoCredentialsError */
export async function readCredentials(management: Kubectl, cluster: string, file: CredentialFile): Promise<string> {
  const secret = await readObject<DataObject>(management, "secret", `${cluster}-${file}`, "--namespace", cluster);
  const text = secret?.data?.[file === "kubeconfig" ? "value" : file];
  if (!text) throw new NoCredentialsError(`the downstream cluster ${cluster} has no ${file}`);
  return Buffer.from(text, "base64").toString();
}

/** Runs `work` with the Kubernetes API of a downstream cluster. */
export async function inDownstream<T>(
  management: Kubectl,
  cluster: string,
  work: (kubectl: Kubectl) => Promise<T>,
): Promise<T> {
  return withKubectl(await readCredentials(management, cluster, "kubeconfig"), "its Kubernetes API", work);
}

/**
 * Reads the credentials of a downstream cluster.
 * @param kubeconfig path of the management cluster's kubeconfig
 */
export function readCredentialsWith(
  kubeconfig: KubeconfigPath,
  cluster: string,
  file: CredentialFile,
): Promise<string> {
  return readCredentials(kubectlFor(kubeconfig), cluster, file);
}

export function downstreamKubeconfig(
  management: RunningCluster,
  cluster: string,
  timeoutSeconds: number,
): Promise<string> {
  const tools = new ClusterTools(management, AbortSignal.timeout(timeoutSeconds * 1000));
  return readCredentials(managementOf(management, tools).kubectl, cluster, "kubeconfig");
}
