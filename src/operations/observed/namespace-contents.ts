/** Reads what Kubernetes would delete with a namespace. */

import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { ToolError } from "../../util/run-tool.ts";
import { type Kubectl, listObjects } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { type LiveObject, readInventory } from "./owner-inventory.ts";

/** Resource types that are left out, because they only describe other objects. */
const derivedTypes = `endpoints endpointslices.discovery.k8s.io events events.events.k8s.io
  leases.coordination.k8s.io`.split(/\s+/);

export interface NamespaceContents {
  namespace: string;
  /** The namespace itself. @default it does not exist */
  live?: LiveObject;
  objects: LiveObject[];
  /** Objects of Argo CD, Flux and Sveltos in the whole cluster. */
  deliverers: LiveObject[];
}

/** Reads a namespace and all objects in it. @throws Error if a request fails */
export function readNamespace(kubeconfig: KubeconfigText, namespace: string): Promise<NamespaceContents> {
  const purpose = `cannot check what the namespace ${namespace} contains`;
  return explained(purpose, namespaceContents(LiveCluster.at(kubeconfig).kubectl, namespace));
}

export async function namespaceContents(kubectl: Kubectl, namespace: string): Promise<NamespaceContents> {
  const { deliverers, objects } = await readInventory(kubectl, { objects: [], records: "none" });
  const live = [...objects.values()].find(({ kind, metadata }) => kind === "Namespace" && metadata.name === namespace);
  return { namespace, live, objects: await objectsIn(kubectl, namespace), deliverers };
}

async function objectsIn(kubectl: Kubectl, namespace: string): Promise<LiveObject[]> {
  const read = async (types: string[]): Promise<LiveObject[]> => {
    try {
      return await listObjects(kubectl, types.join(), "--namespace", namespace, "--show-managed-fields");
    } catch (error) {
      // Retry if a type has disappeared: another add-on can be uninstalled with its CRDs at the same time.
      const left = await deletedTypes(kubectl);
      if (left.length >= types.length) throw error;
      return read(left);
    }
  };
  return read(await deletedTypes(kubectl));
}

/**
 * Returns the resource types that are deleted with a namespace.
 * Source: github.com/kubernetes/kubectl, pkg/cmd/apiresources: if a group is unavailable, it prints the others and
 * fails.
 */
async function deletedTypes(kubectl: Kubectl): Promise<string[]> {
  const text = await kubectl("api-resources", "--namespaced", "--verbs", "list,delete", "--output", "name").catch(
    (error: unknown) => {
      if (!(error instanceof ToolError)) throw error;
      const [, failures = ""] = error.stderr.split("unable to retrieve the complete list of server APIs:");
      const groups = failures.match(/(?<= )([a-z0-9.-]+\/)?v\d\w*(?=: )/g);
      // Ignore failures of the metrics APIs: they store nothing, and their broken server can be the add-on being
      // removed.
      if (!groups?.every((group) => group.includes("metrics.k8s.io/"))) throw error;
      return error.answer?.stdout ?? "";
    },
  );
  const types = text.split(/\s+/).filter((type) => type !== "" && !derivedTypes.includes(type));
  if (types.length === 0) throw new Error("the API server lists no resource types");
  return types;
}
