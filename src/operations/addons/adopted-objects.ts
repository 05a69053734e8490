/**
 * Finds the Helm release that has adopted an object.
 * Helm adopts an existing object of the same name, and only marks that with annotations.
 */
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { objectsIn } from "../charts/manifest.ts";
import { failedWith } from "../clients/errors.ts";
import { decodeRecord, readRecords } from "../clients/helm-storage.ts";
import { readObject, withKubectl } from "../clients/kubectl.ts";
import { originOf } from "../observed/origin.ts";

/**
 * Returns the Helm release that contains an object. The annotations alone can date from an earlier revision.
 * @throws Error with the output of kubectl
 */
export function releaseContaining(object: KubernetesObject, kubeconfig: KubeconfigText): Promise<string | undefined> {
  const { apiVersion, kind, metadata } = object;
  const type = [kind.toLowerCase(), groupOf(apiVersion)].filter(Boolean).join(".");
  const place = [type, metadata.name, ...(metadata.namespace ? ["--namespace", metadata.namespace] : [])];
  return withKubectl(kubeconfig, `cannot check whether a chart contains ${kind} ${metadata.name}`, async (kubectl) => {
    const live = await readObject<KubernetesObject>(kubectl, ...place).catch((error: unknown) =>
      failedWith(error, "missing-type") ? undefined : Promise.reject(error),
    );
    const { name, namespace } = (live?.metadata && originOf(live).release) ?? {};
    if (!name || !namespace) return undefined;
    const [newest] = await readRecords(kubectl, { release: { name, namespace } });
    const objects = objectsIn((newest && decodeRecord(newest).manifest) ?? "");
    return objects.some((each) => each.kind === kind && each.metadata.name === metadata.name) ? name : undefined;
  });
}
