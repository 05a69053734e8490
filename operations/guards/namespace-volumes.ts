import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { readObject, withKubectl } from "../clients/kubectl.ts";
import { readVolumes, type Volume } from "../observed/storage/claimed-volumes.ts";

/** Returns the bound volumes of a namespace; none if it has another UID, because it is then in another cluster. */
export async function readNamespaceVolumes(
  kubeconfig: KubeconfigText,
  name: string,
  uid: string | undefined,
): Promise<Volume[]> {
  const purpose = `cannot check which data would be lost with the namespace ${name}`;
  const live = await withKubectl(kubeconfig, purpose, (kubectl) =>
    readObject<{ metadata: { uid?: string } }>(kubectl, "namespace", name),
  );
  if (!live || live.metadata.uid !== uid) return [];
  return (await readVolumes(kubeconfig, purpose)).filter(({ isBound, claim }) => isBound && claim.namespace === name);
}
