import { z } from "zod";
import { defineAddon } from "../addons/addon.ts";
import { issuerName } from "../addons/login.ts";

const group = issuerName.refine(
  (name) => !name.startsWith("system:"),
  "a group of the issuer, without the prefix system:",
);

const settings = z.strictObject({
  /** Groups by ClusterRole, with the prefix `machine.oidc.groupsPrefix`: `{ view: ["oidc:developers"] }`. */
  clusterRoles: z.record(
    z.string().regex(/^[a-z0-9][a-z0-9.:-]*$/, "the name of a ClusterRole"),
    z.array(group).min(1),
  ),
});

const apiGroup = "rbac.authorization.k8s.io";

export default defineAddon({
  description: "permissions in the whole cluster for groups of the OpenID Connect issuer, such as the roles of Zitadel",
  tested: "process",
  sources: ["https://kubernetes.io/docs/reference/access-authn-authz/rbac/: the role of a binding cannot change"],
  // The bindings are cluster-scoped; Argo CD, Flux and Sveltos still need a namespace.
  namespace: { name: "kube-system" },
  namespaceReason: "its objects have no namespace",
  settings,
  example: { clusterRoles: { "cluster-admin": ["oidc:cluster-admins"] } },
  objects: (_, { clusterRoles }) =>
    Object.entries(clusterRoles).map(([role, groups]) => ({
      apiVersion: `${apiGroup}/v1`,
      kind: "ClusterRoleBinding",
      metadata: { name: `login-${role}` },
      roleRef: { apiGroup, kind: "ClusterRole", name: role },
      subjects: groups.map((name) => ({ apiGroup, kind: "Group", name })),
    })),
  after: [],
  workloads: () => [],
});
