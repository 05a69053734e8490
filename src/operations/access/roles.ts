/** The roles of personal credentials, and their rights in Kubernetes. */

import { randomBytes } from "node:crypto";

const rbac = "rbac.authorization.k8s.io";

/** Allows reading cluster-scoped objects, which Kubernetes' role `view` does not cover. */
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

/** Annotation of a binding with the time at which its credentials expire. */
export const expiryAnnotation = "orrery/expires";

export interface Person {
  name: string;
  role: Role;
  untilMs: number;
}

/**
 * Returns a user name that no earlier credentials have, so that new bindings never revive revoked credentials. For a
 * person with the longest allowed name, it has the 64 characters that a common name allows.
 */
export function newUser({ name, role }: Person): string {
  return `orrery:${role}:${name}:${randomBytes(4).toString("hex").slice(1)}`;
}

/** Returns the RBAC objects that give a person a role. Unlike a group in the certificate, they can be revoked. */
export function grantsOf(
  user: string,
  { name, role, untilMs }: Person,
): { kind: string; metadata: { name: string } }[] {
  const bindings = clusterRoles[role].map((clusterRole) => ({
    apiVersion: `${rbac}/v1`,
    kind: "ClusterRoleBinding",
    metadata: {
      name: `${user}:${clusterRole}`,
      labels: { [userLabel]: name },
      annotations: { [expiryAnnotation]: new Date(untilMs).toISOString() },
    },
    roleRef: { apiGroup: rbac, kind: "ClusterRole", name: clusterRole },
    subjects: [{ apiGroup: rbac, kind: "User", name: user }],
  }));
  return clusterRoles[role].includes(clusterReader.metadata.name) ? [clusterReader, ...bindings] : bindings;
}
