/** Turns the Machines and Secrets of a downstream cluster into the `RunningCluster` that all operations take. */

import { type BootstrapConfig, installedTalos } from "../../model/downstream-talos.ts";
import type { KubeconfigPath } from "../../model/kubeconfig.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { resourceTypes } from "../clients/custom-objects.ts";
import { type Kubectl, readObject } from "../clients/kubectl.ts";
import { type KubernetesAccess, LiveCluster } from "../clients/live-cluster.ts";
import type { DataObject } from "../clients/objects.ts";
import { machinesOf } from "./machines.ts";

type CredentialFile = "kubeconfig" | "talosconfig";

type PlanesObject = { spec?: { replicas?: number; controlPlaneConfig?: { controlplane?: BootstrapConfig } } };

/** Access to a management cluster. Its `talos` selects `talosctl` if a downstream cluster's own version is unknown. */
export type Management = Pick<LiveCluster, "talos" | "kubectl">;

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
  return downstreamCluster({ kubectl: management.kubectl, talos: minor ?? management.talos }, name, nodes);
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

/**
 * Returns access to the Kubernetes API of a downstream cluster.
 * @throws NoCredentialsError
 */
export async function reachDownstream(management: Kubectl, cluster: string): Promise<KubernetesAccess> {
  return LiveCluster.at(await readCredentials(management, cluster, "kubeconfig"));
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
  return readCredentials(LiveCluster.atFile(kubeconfig).kubectl, cluster, file);
}

export function downstreamKubeconfig(
  management: RunningCluster,
  cluster: string,
  timeoutSeconds: number,
): Promise<string> {
  return readCredentials(new LiveCluster(management, { seconds: timeoutSeconds }).kubectl, cluster, "kubeconfig");
}
