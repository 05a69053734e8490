import type { ExpectedSecret } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { readObject, withKubectl } from "../clients/kubectl.ts";

/** Returns whether a cluster has a Secret. @throws Error if the cluster does not answer */
export function hasLiveSecret(kubeconfig: KubeconfigText, { name, namespace }: ExpectedSecret): Promise<boolean> {
  return withKubectl(
    kubeconfig,
    `cannot read the Secret ${namespace}/${name}`,
    async (kubectl) => (await readObject(kubectl, "secret", name, "--namespace", namespace)) !== undefined,
  );
}
