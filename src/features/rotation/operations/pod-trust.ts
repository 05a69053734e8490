/**
 * Makes pods trust a new CA.
 * Pods verify the API server with the ConfigMap `kube-root-ca.crt`, which most programs only read when they start.
 */
import { fieldManager, type Kubectl, listObjects } from "../../../operations/clients/kubectl.ts";
import type { ApiObject, DataObject } from "../../../operations/clients/objects.ts";
import { withPrivateFile } from "../../../util/private-folder.ts";

const name = "kube-root-ca.crt";

/**
 * Writes certificates to the ConfigMap in every namespace. Kubernetes' own controller must be disabled.
 * @param certificates PEM
 */
export async function publishToPods(certificates: string, kubectl: Kubectl): Promise<void> {
  const data = { "ca.crt": certificates };
  const namespaces = await listObjects<ApiObject>(kubectl, "namespaces");
  const selector = ["--all-namespaces", "--field-selector", `metadata.name=${name}`];
  const existing = await listObjects<DataObject>(kubectl, "configmaps", ...selector);
  for (const { name: namespace, deletionTimestamp } of namespaces.map(({ metadata }) => metadata)) {
    const found = existing.find(({ metadata }) => metadata.namespace === namespace);
    if (deletionTimestamp || found?.data?.["ca.crt"] === certificates) continue;
    const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data };
    const change = found ? ["patch", "configmap", name, "--type", "merge", "--patch-file"] : ["create", "--filename"];
    await withPrivateFile("root-ca.json", JSON.stringify(found ? { data } : object), (file) =>
      kubectl(...change, file, "--namespace", namespace, fieldManager),
    );
  }
}
