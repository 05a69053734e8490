import type { ExpectedSecret } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { readObject } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";

/** Returns whether a cluster has a Secret. @throws Error if the cluster does not answer */
export async function hasLiveSecret(kubeconfig: KubeconfigText, { name, namespace }: ExpectedSecret): Promise<boolean> {
  const secret = readObject(LiveCluster.at(kubeconfig).kubectl, "secret", name, "--namespace", namespace);
  return (await explained(`cannot read the Secret ${namespace}/${name}`, secret)) !== undefined;
}
