import { z } from "zod";
import { type ExpectedSecret, type Problem, secretPlaceholder, type Values } from "../../addons/addon.ts";
import { extraPathWarnings } from "../../addons/url-paths.ts";
import { vaultAuthority } from "./vault-login.ts";

/**
 * Login of add-ons to Vault or OpenBAO with AppRole. The stack file contains the role id; the secret id is a secret.
 * The defaults match the roles that the add-on openbao creates.
 */
export const appRoleSettings = z.strictObject({
  /**
   * URL of the server: `https://vault.example.net:8200`, or `https://openbao-active.openbao.svc:8200` for the add-on
   * openbao.
   */
  url: z.url({ protocol: /^https$/ }),
  /**
   * Login with an AppRole, or with a service account and the roles that `downstream.vault` creates. @default approle
   */
  login: z.enum(["approle", "kubernetes"]).default("approle"),
  /** Role ID. @default cluster-<name of the cluster> */
  roleId: z.string().min(1).optional(),
  /** Mount path of the auth method. @default approle, or downstream-<name of the cluster> for a service account */
  mount: z.string().min(1).optional(),
  /** Vault or OpenBAO namespace. @default none */
  namespace: z.string().min(1).optional(),
  /** Secret in cert-manager's namespace whose `tls.crt` signed the server's certificate. @default a public CA */
  authoritySecret: z.string().min(1).optional(),
  /** CA certificate in PEM, for a server outside the cluster. @default a public CA */
  authority: z
    .string()
    .regex(/^-----BEGIN CERTIFICATE-----[\s\S]+-----END CERTIFICATE-----\s*$/, "a certificate in PEM")
    .optional(),
  /** Uses the CA certificate in `orrery:vaultAuthority`. @default false */
  privateAuthority: z.boolean().default(false),
});
type AppRoleSettings = z.output<typeof appRoleSettings>;

/** Reports settings with more than one source for the CA certificate. @param path prefix of the settings' paths */
export function appRoleProblems(chosen: Partial<AppRoleSettings>, path = "vault."): Problem[] {
  const [first, second] = (["authority", "authoritySecret", "privateAuthority"] as const).filter((key) => chosen[key]);
  if (!second) return [];
  return [{ path: `${path}${first}`, message: `cannot be combined with ${second}`, hint: "remove one of them" }];
}

/**
 * Returns the server and the login, as cert-manager and external-secrets expect them.
 * @param other fields that differ between the two
 * @param secretRef additional fields of the reference to the secret ID
 */
export function appRoleAccess(cluster: string, chosen: AppRoleSettings, other: Values, secretRef: Values = {}): Values {
  const { url, namespace, authority, mount = "approle", roleId = `cluster-${cluster}` } = chosen;
  return {
    server: url,
    namespace,
    ...(authority ? { caBundle: Buffer.from(authority).toString("base64") } : {}),
    ...other,
    auth: other.auth ?? {
      appRole: { path: mount, roleId, secretRef: { name: "vault-app-role", ...secretRef, key: "secret-id" } },
    },
  };
}

/** Returns the Secrets that an add-on needs for the server. */
export function vaultSecrets(namespace: string, chosen: AppRoleSettings | undefined): ExpectedSecret[] {
  return [
    ...(chosen?.login === "approle" ? [appRoleSecret(namespace)] : []),
    ...(chosen?.privateAuthority ? [vaultAuthority(namespace)] : []),
  ];
}

function appRoleSecret(namespace: string): ExpectedSecret {
  return {
    configKey: "vaultSecretId",
    description: "secret ID of the cluster's AppRole in Vault or OpenBAO",
    name: "vault-app-role",
    namespace,
    keys: { "secret-id": secretPlaceholder },
  };
}

/**
 * Warns of a URL that ends with `/v1`, which clients append themselves, or with `/ui`, the path of the web interface.
 */
export function vaultUrlWarnings(setting: string, url: string | undefined): string[] {
  return extraPathWarnings(setting, url, /\/(v1|ui)(\/.*)?$/);
}
