import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { readHistory } from "../addons/replaced-release.ts";
import { readObject, withKubectl } from "../clients/kubectl.ts";
import { readNamespace } from "../observed/namespace-contents.ts";
import { withOwnerReleases } from "../observed/storage/claim-releases.ts";
import { readVolumes, type Volume } from "../observed/storage/claimed-volumes.ts";

export interface Place {
  name: string;
  namespace: string;
  /** A Helm release has none. */
  uid?: string | undefined;
}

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
  return boundIn(kubeconfig, purpose, name);
}

/** Returns the bound volumes that are deleted with an object; none if it is gone or has another UID. */
export async function readObjectVolumes(
  kubeconfig: KubeconfigText,
  type: string,
  { name, namespace, uid }: Place,
  isLost: (volume: Volume) => boolean,
): Promise<Volume[]> {
  const purpose = `cannot check which data would be lost with ${namespace}/${name}`;
  const lost = (await boundIn(kubeconfig, purpose, namespace)).filter(isLost);
  // The cluster can lack the type.
  if (lost.length === 0) return [];
  const live = await withKubectl(kubeconfig, purpose, (kubectl) =>
    readObject<{ metadata: { uid?: string } }>(kubectl, type, name, "--namespace", namespace),
  );
  return live && live.metadata.uid === uid ? lost : [];
}

/** Returns the bound volumes that are deleted with a Helm release; none if it is not installed. */
export async function readReleaseVolumes(kubeconfig: KubeconfigText, { name, namespace }: Place): Promise<Volume[]> {
  if ((await readHistory(kubeconfig, { name, namespace })).length === 0) return [];
  const purpose = `cannot check which data would be lost with the Helm release ${name}`;
  const bound = await boundIn(kubeconfig, purpose, namespace);
  const volumes = await withOwnerReleases(
    (each) => readNamespace(kubeconfig, each),
    bound,
    () => true,
  );
  return volumes.filter(({ release }) => release === name);
}

async function boundIn(kubeconfig: KubeconfigText, purpose: string, namespace: string): Promise<Volume[]> {
  const volumes = await readVolumes(kubeconfig, purpose);
  return volumes.filter(
    ({ isBound, isTerminating, claim }) => isBound && !isTerminating && claim.namespace === namespace,
  );
}
