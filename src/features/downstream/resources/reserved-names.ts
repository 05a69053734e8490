/**
 * Namespaces of a management cluster that belong to Kubernetes or to the platform. A downstream cluster has a namespace
 * with its name, which is deleted with everything in it when the cluster is removed.
 *
 * Source: kubernetes.io/docs/concepts/overview/working-with-objects/namespaces: the prefix `kube-` is reserved;
 * github.com/cilium/cilium, v1.18: `cilium-secrets` holds the certificates of Ingress and the Gateway API.
 */

import { managementNamespace } from "../../../addons/sveltos-cluster.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { type Problem, problemIf } from "../../../config/problems.ts";
import { servicesNamespace } from "../../../model/downstream-names.ts";

const createdNamespaces: ReadonlyMap<string, string> = new Map([
  [managementNamespace, "the add-on sveltos"],
  [servicesNamespace, "the services for downstream clusters"],
  ["cilium-secrets", "the add-on cilium"],
]);

/**
 * Returns a problem if a downstream cluster has the name of such a namespace. Add-ons that are not enabled count too,
 * because a downstream cluster cannot be renamed when one of them is enabled later.
 * @param provided capabilities that other tools provide, like `provided` in the stack file
 */
export function reservedNameProblems(name: string, path: string, provided: readonly string[]): Problem[] {
  const addon = catalogue().find(({ namespace }) => namespace.name === name);
  const catalogued = addon ? `the add-on ${addon.name}` : createdNamespaces.get(name);
  const owner = provided.find((entry) => entry.includes(`:${name}/`)) ?? catalogued;
  const reason = name.startsWith("kube-") ? "a namespace of Kubernetes" : owner && `the namespace of ${owner}`;
  return problemIf(reason, {
    path,
    value: name,
    message: `is ${reason}, which would be deleted together with the cluster`,
    allowed: "a name that no namespace of the management cluster uses",
  });
}
