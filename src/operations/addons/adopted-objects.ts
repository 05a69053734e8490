/**
 * Finds the Helm release that has adopted an object.
 * Helm adopts an existing object of the same name, and only marks that with annotations.
 */
import type { KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { objectsIn } from "../charts/manifest.ts";
import { decodeRecord, readRecords } from "../clients/helm-storage.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { findObject, placeOf } from "../clients/write-objects.ts";
import { originOf } from "../observed/origin.ts";

/**
 * Returns the Helm release whose newest manifest contains an object. The annotations alone prove nothing, because they
 * might date from an earlier revision.
 * @throws Error with the output of kubectl
 */
export function releaseContaining(object: KubernetesObject, kubeconfig: KubeconfigText): Promise<string | undefined> {
  const { kind, metadata } = object;
  const { kubectl } = LiveCluster.at(kubeconfig);
  const find = async (): Promise<string | undefined> => {
    const live = await findObject(kubectl, ...placeOf(object));
    const { name, namespace } = (live?.metadata && originOf(live).release) ?? {};
    if (!name || !namespace) return undefined;
    const [newest] = await readRecords(kubectl, { release: { name, namespace } });
    const objects = objectsIn((newest && decodeRecord(newest).manifest) ?? "");
    return objects.some((each) => each.kind === kind && each.metadata.name === metadata.name) ? name : undefined;
  };
  return explained(`cannot check whether a chart contains ${kind} ${metadata.name}`, find());
}
