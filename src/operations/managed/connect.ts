/**
 * Finds a downstream cluster through its management cluster, even while the downstream cluster is being created.
 * `management` is the management cluster's kubeconfig.
 */

import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { requireWithin } from "../../util/wait.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { findObject } from "../clients/write-objects.ts";
import { readCredentials } from "./downstream-cluster.ts";

/** Seconds to wait for Argo CD or Flux to create a cluster from Git, or for its first control plane to start. */
const startSeconds = 1800;

/** Returns the UID of the `Cluster`, which changes when the cluster is created again; undefined if there is none. */
export async function readClusterUid(management: KubeconfigText, name: string): Promise<string | undefined> {
  const place = ["clusters.cluster.x-k8s.io", name, "--namespace", name];
  const { kubectl } = LiveCluster.at(management);
  const found = await explained("cannot find it", findObject<{ metadata: { uid: string } }>(kubectl, ...place));
  return found?.metadata.uid;
}

/**
 * Waits until the `Cluster` exists, and returns its UID.
 * @param hint advice in the error if it does not appear
 */
export async function waitForClusterUid(management: KubeconfigText, name: string, hint: string): Promise<string> {
  let uid: string | undefined;
  await requireWithin(startSeconds, async () => {
    uid = await readClusterUid(management, name);
    return uid ? [] : ["it does not exist", hint];
  });
  return uid ?? "";
}

export function readKubeconfig(management: KubeconfigText, name: string): Promise<KubeconfigText> {
  return explained("cannot reach it", readCredentials(LiveCluster.at(management).kubectl, name, "kubeconfig"));
}

/** Returns the kubeconfig of a cluster as soon as its API answers; undefined if the cluster does not exist. */
export async function waitForApi(management: KubeconfigText, name: string): Promise<string | undefined> {
  if (!(await readClusterUid(management, name))) return undefined;
  let kubeconfig = "";
  await requireWithin(startSeconds, async () => {
    kubeconfig = await readKubeconfig(management, name);
    const { kubectl } = LiveCluster.at(kubeconfig);
    await explained("its Kubernetes API does not answer", kubectl("get", "namespaces", "--output", "name"));
  });
  return kubeconfig;
}
