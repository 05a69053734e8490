import { parseDocument } from "yaml";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { messageOf } from "../../../model/message.ts";
import type { Kubectl } from "../../../operations/clients/kubectl.ts";
import type { NamespacedObject } from "../../../operations/clients/objects.ts";

interface Access {
  name: string;
  kubeconfig: KubeconfigText;
  talosconfig: string | undefined;
}

interface List {
  items: NamespacedObject[];
}

/**
 * Reads the credentials of all clusters of Cluster API from a management cluster, including those of tenants.
 * Source: github.com/siderolabs/cluster-api-bootstrap-provider-talos: the Secret `<cluster>-talosconfig`.
 */
export async function readChildren(kubectl: Kubectl): Promise<{ found: Access[]; problems: string[] }> {
  const get = async (...args: string[]) => JSON.parse(await kubectl("get", ...args, "--output", "json"));
  const { items }: List = await get("clusters.cluster.x-k8s.io", "--all-namespaces");
  const found: Access[] = [];
  const problems: string[] = [];
  for (const { name, namespace } of items.map(({ metadata }) => metadata)) {
    const read = async (file: string, key: string) => {
      try {
        const { data } = await get("secret", `${name}-${file}`, "--namespace", namespace);
        const text = Buffer.from(data?.[key] ?? "", "base64").toString();
        const document = parseDocument(text);
        if (document.errors.length > 0 || !document.has("contexts")) throw new Error("its Secret has another format");
        return text;
      } catch (error) {
        problems.push(`cannot read the ${file} of cluster ${name}: ${messageOf(error)}`);
        return undefined;
      }
    };
    const kubeconfig = await read("kubeconfig", "value");
    if (kubeconfig) found.push({ name, kubeconfig, talosconfig: await read("talosconfig", "talosconfig") });
  }
  return { found, problems };
}
