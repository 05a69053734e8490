/** Authorizes the user of a client certificate. Source: kubernetes.io/docs/reference/access-authn-authz/rbac. */
import { X509Certificate } from "node:crypto";
import type { ClusterApi } from "../../kubernetes/api.ts";
import { recordsIn } from "../../protocol/properties.ts";
import type { Yaml } from "../../talos/interface.ts";
import { ToolFailure } from "../tool.ts";

/** A part of the resources in Kubernetes' role `view`. */
const viewed = ["pods", "services", "configmaps", "namespaces", "deployments", "daemonsets", "statefulsets"];

/**
 * Only administrators can use other commands than `get`.
 * @param words of the command, such as `get pods`
 * @throws ToolFailure if no ClusterRole of the user allows the command
 */
export function authorize(api: () => ClusterApi, certificate: string, [verb, type = ""]: string[]): void {
  const { subject } = new X509Certificate(certificate);
  if (/^O=system:masters$/m.test(subject)) return;
  const user = /^CN=(.*)$/m.exec(subject)?.[1];
  const readable = (role: string): unknown[] =>
    role === "view"
      ? viewed
      : recordsIn(api().get("rbac.authorization.k8s.io/v1", "ClusterRole", role)?.rules).flatMap(
          ({ resources }) => resources,
        );
  const allows = ({ subjects, roleRef }: Yaml): boolean =>
    subjects.some(({ kind, name }: Yaml) => kind === "User" && name === user) &&
    (roleRef.name === "cluster-admin" || (verb === "get" && readable(roleRef.name).includes(type.replace(/s?$/, "s"))));
  if (api().all("clusterrolebindings").some(allows)) return;
  throw new ToolFailure(`Error from server (Forbidden): User "${user}" cannot ${verb} ${type}`);
}
