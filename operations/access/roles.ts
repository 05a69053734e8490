/** The roles of personal credentials, and their rights in Kubernetes. */

const rbac = "rbac.authorization.k8s.io";

/** Kubernetes' role `view` has no objects outside of namespaces. */
const clusterReader = {
  apiVersion: `${rbac}/v1`,
  kind: "ClusterRole",
  metadata: { name: "orrery-cluster-reader" },
  rules: Object.entries({
    "": ["nodes", "persistentvolumes"],
    "storage.k8s.io": ["storageclasses", "volumeattachments"],
    "apiextensions.k8s.io": ["customresourcedefinitions"],
  }).map(([group, resources]) => ({ apiGroups: [group], resources, verbs: ["get", "list", "watch"] })),
};

/** The ClusterRoles of each role. Talos has a role with the same name: `os:reader`. */
const clusterRoles = {
  reader: ["view", clusterReader.metadata.name],
  operator: ["view", clusterReader.metadata.name],
  admin: ["cluster-admin"],
};

export type Role = keyof typeof clusterRoles;

export const roles = Object.keys(clusterRoles) as Role[];

/** Label of a person's bindings. */
export const userLabel = "orrery/user";

/** Returns the user in Kubernetes. It contains the role, so that older credentials never gain the rights of newer ones. */
export function userOf(name: string, role: Role): string {
  return `orrery:${role}:${name}`;
}

/** Returns the objects that give a person a role. Unlike a group in the certificate, they can be deleted. */
export function grantsOf(name: string, role: Role): { kind: string; metadata: { name: string } }[] {
  const bindings = clusterRoles[role].map((clusterRole) => ({
    apiVersion: `${rbac}/v1`,
    kind: "ClusterRoleBinding",
    metadata: { name: `${userOf(name, role)}:${clusterRole}`, labels: { [userLabel]: name } },
    roleRef: { apiGroup: rbac, kind: "ClusterRole", name: clusterRole },
    subjects: [{ apiGroup: rbac, kind: "User", name: userOf(name, role) }],
  }));
  return clusterRoles[role].includes(clusterReader.metadata.name) ? [clusterReader, ...bindings] : bindings;
}
