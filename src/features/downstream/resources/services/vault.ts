/**
 * Registers downstream clusters with OpenBAO or Vault. Each cluster gets its own Kubernetes login, so it stores no
 * credentials, and nobody can use its roles once it is deleted. A job repeats the registration, because OpenBAO's own
 * set-up only runs at its first start.
 * Source: github.com/openbao/openbao, v2.6.2: website/content/docs/api/auth/kubernetes.mdx (without its own token,
 * the server reviews each token with that token), concepts/policies.mdx (templates), docs/api/secret/pki.
 */

import { shellScript } from "../../../../addons/shell-script.ts";
import { kubernetesLogin } from "../../../../catalogue/openbao/vault-login.ts";
import type { DatabaseAccess } from "../../../../config/database-access.ts";
import type { DefaultsFacts } from "../../../../model/defaults/defaults.ts";
import { imageOf } from "../../../../model/defaults/images.ts";
import { servicesNamespace as namespace } from "../../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { cronJob, environment, podSpec, serviceAccount } from "./objects.ts";
import { accessSecret } from "./secrets.ts";

const script = shellScript(new URL("vault.sh", import.meta.url));

/** Name of the job's service account, and of its role and policy on the server. */
export const registrar = "register-downstream";

export interface VaultServer {
  /** URL for the management cluster. */
  url: string;
  namespace?: string | undefined;
  /** Mount paths of the key-value store and of the certificate authority. */
  path: string;
  pki: string;
  /** CA certificate of the server: in PEM, or the name of its source. @default a public authority */
  authority?: string | { source: string } | undefined;
  /** `admin` for the add-on openbao; `approle` for another server. */
  login: "admin" | "approle";
  /** Source of the administrator's initial password, or of the secret ID. */
  credential: string;
}

export interface Database extends DatabaseAccess {
  name: string;
  /** Source of the password of `adminUser`. */
  password: string;
}

/** Returns the policy that the job needs. */
export function registrarPolicy(pki: string): string {
  const rule = (path: string, ...capabilities: string[]) =>
    `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }`;
  return [
    rule("sys/auth/downstream-*", "read", "update", "sudo"),
    ...["auth", "sys/policies/acl", `${pki}/roles`].map((path) => rule(`${path}/downstream-*`, "create", "update")),
    rule("sys/mounts/downstream-*", "read", "update"),
    rule("sys/leases/revoke-prefix/downstream-*", "update", "sudo"),
    rule("downstream-*", "create", "update", "delete", "list"),
  ].join("\n");
}

export function registrarAccount(): KubernetesObject {
  return serviceAccount(registrar);
}

/** Returns the job for a cluster. Its pod starts once the cluster has a kubeconfig. */
export function vaultRegistration(
  management: DefaultsFacts,
  { name, endpoint, domain }: { name: string; endpoint: string; domain: string },
  server: VaultServer,
  databases: readonly Database[] = [],
): KubernetesObject {
  const { authority } = server;
  const copied = typeof authority === "object" ? authority.source : undefined;
  const file = (secret: string, key: string, path: string) => ({ secret: { name: secret, items: [{ key, path }] } });
  const sources = [
    file(accessSecret(name), "ca.crt", "cluster.crt"),
    file(server.credential, "value", "credential"),
    ...(copied ? [file(copied, "value", "server.crt")] : []),
    // A database that does not exist yet must not delay the login.
    ...databases.map((each) => ({
      secret: { ...file(each.password, "value", `databases/${each.name}`).secret, optional: true },
    })),
  ];
  const container = {
    name: "register",
    image: imageOf("openbao", management),
    command: ["sh", "-c", script],
    env: environment({
      HOME: "/tmp",
      VAULT_ADDR: server.url,
      VAULT_NAMESPACE: server.namespace,
      VAULT_CACERT: copied && "/inputs/server.crt",
      VAULT_CACERT_BYTES: typeof authority === "string" ? authority : undefined,
      LOGIN: server.login,
      REGISTRAR: registrar,
      REGISTRAR_NAMESPACE: namespace,
      REGISTRAR_POLICY: registrarPolicy(server.pki),
      TOKEN_FILE: "/var/run/secrets/kubernetes.io/serviceaccount/token",
      CREDENTIAL_FILE: "/inputs/credential",
      CLUSTER_CA_FILE: "/inputs/cluster.crt",
      CLUSTER: name,
      MOUNT: kubernetesLogin.mountOf(name),
      LOGIN_ACCOUNT: kubernetesLogin.account,
      ENDPOINT: endpoint,
      // The cluster's own name identifies it in client certificates.
      DOMAINS: `${domain},${name}`,
      KV: server.path,
      PKI: server.pki,
      DATABASES: databases.map((each) => databaseLine(name, each)).join("\n") || undefined,
      PASSWORDS_FOLDER: "/inputs/databases",
    }),
    volumeMounts: [{ name: "inputs", mountPath: "/inputs", readOnly: true }],
  };
  const volumes = [{ name: "inputs", projected: { sources } }];
  return cronJob(`${name}-vault`, namespace, podSpec(container, { serviceAccountName: registrar, volumes }));
}

/** Returns the arguments of `database` in the script. The name of a role decides which namespace can read it. */
function databaseLine(cluster: string, access: Database): string {
  const { name, host, port, database, sslMode, adminUser, role, namespaces } = access;
  const roles = namespaces.map((each) => `${cluster}.${each}.${name}`);
  return [name, `${host}:${port}/${database}?sslmode=${sslMode}`, adminUser, role, roles.join(",")].join(" ");
}
