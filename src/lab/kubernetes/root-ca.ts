import type { RunningNode } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";

/**
 * Reverts changes to the ConfigMap `kube-root-ca.crt`, like the controller manager. The lab does not create it.
 * Source: github.com/kubernetes/kubernetes, v1.33.4: pkg/controller/certificates/rootcacertpublisher.
 */
export function publishRootCa(api: ClusterApi, running: RunningNode[]): void {
  const certificate = running.find(({ publishedCa }) => publishedCa)?.publishedCa;
  if (!certificate) return;
  for (const object of api.all("configmaps")) {
    const current = (object.data as Record<string, string> | undefined)?.["ca.crt"];
    if (object.metadata.name !== "kube-root-ca.crt" || current === certificate) continue;
    api.apply({ ...object, data: { "ca.crt": certificate } });
  }
}
