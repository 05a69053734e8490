/**
 * Login of add-ons to Vault or OpenBAO with a service account, as `downstream.vault` prepares it.
 * Source: github.com/external-secrets/external-secrets, v2.9.0: apis/externalsecrets/v1/secretstore_vault_types.go;
 * github.com/cert-manager/cert-manager, v1.21.1: internal/vault/vault.go.
 */
import { type ExpectedSecret, type KubernetesObject, secretPlaceholder } from "../../addons/addon.ts";

export const kubernetesLogin = {
  /** Service account that logs in, in the namespace of each add-on. The role has the name of the namespace. */
  account: "vault-login",
  /** Mount path of a cluster's login, and the name of its role for certificates. */
  mountOf: (cluster: string) => `downstream-${cluster}`,
} as const;

const rbac = "rbac.authorization.k8s.io";

/**
 * Returns the service account of an add-on. Vault has no token for the cluster, so the account needs permission to
 * create a TokenReview for its own token.
 */
export function loginAccount(namespace: string): KubernetesObject[] {
  const name = kubernetesLogin.account;
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace }, automountServiceAccountToken: false },
    ...tokenReviewers(`${namespace}-${name}`, { kind: "ServiceAccount", name, namespace }),
  ];
}

/** Allows a subject to ask the API whether a token is valid. */
export function tokenReviewers(name: string, subject: object): KubernetesObject[] {
  const rules = [{ apiGroups: ["authentication.k8s.io"], resources: ["tokenreviews"], verbs: ["create"] }];
  return clusterGrant(name, subject, rules);
}

export function clusterGrant(name: string, subject: object, rules: object[]): KubernetesObject[] {
  const roleRef = { apiGroup: rbac, kind: "ClusterRole", name };
  return [
    { apiVersion: `${rbac}/v1`, kind: "ClusterRole", metadata: { name }, rules },
    { apiVersion: `${rbac}/v1`, kind: "ClusterRoleBinding", metadata: { name }, roleRef, subjects: [subject] },
  ];
}

/** Allows a controller to request tokens of the service account that logs in. */
export function tokenRequester(namespace: string, controller: string): KubernetesObject[] {
  const { account: name } = kubernetesLogin;
  const metadata = { name, namespace };
  const rules = [{ apiGroups: [""], resources: ["serviceaccounts/token"], resourceNames: [name], verbs: ["create"] }];
  const subjects = [{ kind: "ServiceAccount", name: controller, namespace }];
  const roleRef = { apiGroup: rbac, kind: "Role", name };
  return [
    { apiVersion: `${rbac}/v1`, kind: "Role", metadata, rules },
    { apiVersion: `${rbac}/v1`, kind: "RoleBinding", metadata, roleRef, subjects },
  ];
}

export function vaultAuthority(namespace: string): ExpectedSecret {
  return {
    configKey: "vaultAuthority",
    description: "CA certificate of Vault or OpenBAO, in PEM",
    name: "vault-authority",
    namespace,
    keys: { "ca.crt": secretPlaceholder },
  };
}
