import type { KubernetesObject, Yaml } from "../../talos/interface.ts";

/**
 * Returns which pods of a node are evicted or ignored, and the problems that prevent the drain.
 * @param flags of the command
 */
export function evictable(pods: KubernetesObject[], node: string, flags: Record<string, boolean>) {
  const result = { evicted: [] as KubernetesObject[], ignored: [] as string[], refused: [] as string[] };
  for (const pod of pods) {
    const { spec, status } = pod;
    if (spec?.nodeName !== node) continue;
    const { annotations = {}, ownerReferences = [] } = pod.metadata;
    const name = `${pod.metadata.namespace}/${pod.metadata.name}`;
    // Static pods belong to the kubelet, and the API only mirrors them.
    if (annotations["kubernetes.io/config.mirror"] || ownerReferences.some(({ kind }) => kind === "Node")) continue;
    if (status?.phase === "Succeeded" || status?.phase === "Failed") result.evicted.push(pod);
    else if (ownerReferences.some(({ kind }) => kind === "DaemonSet")) {
      if (flags["ignore-daemonsets"]) result.ignored.push(name);
      else result.refused.push(`cannot delete DaemonSet-managed Pods (use --ignore-daemonsets to ignore): ${name}`);
    } else if (ownerReferences.length === 0 && !flags.force) {
      result.refused.push(`cannot delete Pods that declare no controller (use --force to override): ${name}`);
    } else if (spec?.volumes?.some((volume: Yaml) => "emptyDir" in volume) && !flags["delete-emptydir-data"]) {
      result.refused.push(`cannot delete Pods with local storage (use --delete-emptydir-data to override): ${name}`);
    } else result.evicted.push(pod);
  }
  return result;
}
