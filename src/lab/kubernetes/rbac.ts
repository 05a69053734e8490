/** Authorization of service accounts. Source: kubernetes.io/docs/reference/access-authn-authz/rbac. */
import { recordsIn } from "../protocol/properties.ts";
import type { Yaml } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";

export interface Account {
  name: string;
  namespace: string;
}

/** Returns whether a service account exists, and a role allows its request. */
export function isAllowed(
  api: ClusterApi,
  account: Account,
  request: { verb: string; resource: string; namespace?: string; name?: string },
): boolean {
  if (account.name !== "default" && !api.get("v1", "ServiceAccount", account.name, account.namespace)) return false;
  const isAccount = ({ name, namespace }: Yaml) =>
    name === "system:serviceaccounts" || (name === account.name && namespace === account.namespace);
  // The name of an object is not known when it is created; that of a subresource's parent is.
  const name = request.verb === "create" && !request.resource.includes("/") ? undefined : request.name;
  const allows = ({ resources, verbs, resourceNames }: Yaml) =>
    resources.includes(request.resource) && verbs.includes(request.verb) && (resourceNames?.includes(name) ?? true);
  const bindings = [
    ...api.all("rolebindings").filter(({ metadata }) => metadata.namespace === request.namespace),
    ...api.all("clusterrolebindings"),
  ];
  return bindings.some(({ roleRef, subjects }: Yaml) => {
    const role = api.get("rbac.authorization.k8s.io/v1", roleRef.kind, roleRef.name, request.namespace);
    return subjects.some(isAccount) && recordsIn(role?.rules).some(allows);
  });
}
