/**
 * Makes Sveltos trust a new CA.
 * Sveltos reaches its own cluster with a stored kubeconfig. It renews the token in it, but never the authority.
 * Source: github.com/projectsveltos/register-mgmt-cluster, cmd/main.go (key `kubeconfig`), and sveltoscluster-manager,
 * v1.13.0: controllers/sveltoscluster_controller.go (a renewal copies the authority to the key `re-kubeconfig`).
 */

import { type Kubectl, readObject } from "../../../operations/clients/kubectl.ts";
import type { DataObject } from "../../../operations/clients/objects.ts";
import { mergeInto } from "../../../operations/clients/write-objects.ts";

const secret = ["secret", "mgmt-sveltos-kubeconfig", "--namespace", "mgmt"];

/**
 * Sets the authorities in Sveltos' kubeconfigs, if the cluster has them.
 * @param certificates PEM
 */
export async function publishToSveltos(certificates: string, kubectl: Kubectl): Promise<void> {
  const found = await readObject<DataObject>(kubectl, ...secret);
  const changed = Object.entries(found?.data ?? {}).flatMap(([key, value]) => {
    const before = Buffer.from(value, "base64").toString();
    const after = before.replace(/(?<=certificate-authority-data: "?)[\w+/=]+/g, btoa(certificates));
    return after === before ? [] : [[key, Buffer.from(after).toString("base64")]];
  });
  if (changed.length === 0) return;
  // With the version, the patch fails instead of reverting a token that was renewed meanwhile.
  const patch = { metadata: { resourceVersion: found?.metadata.resourceVersion }, data: Object.fromEntries(changed) };
  await mergeInto(kubectl, secret, patch);
}
