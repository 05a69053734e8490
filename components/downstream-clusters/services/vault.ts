/**
 * Registers downstream clusters with OpenBAO or Vault. Each cluster gets its own Kubernetes login, so it stores no
 * credentials, and nobody can use its roles once it is deleted. A job repeats the registration, because OpenBAO's own
 * set-up only runs at its first start.
 * Source: github.com/openbao/openbao, v2.6.2: website/content/docs/api/auth/kubernetes.mdx (without its own token,
 * the server reviews each token with that token), concepts/policies.mdx (templates), docs/api/secret/pki.
 */
import { kubernetesLogin } from "../../../catalogue/vault-login.ts";
import type { KubernetesObject } from "../../../facts/facts.ts";
import { cronJob, environment, servicesNamespace as namespace, podSpec, serviceAccount } from "./objects.ts";
import { accessSecret } from "./secrets.ts";

const image = "quay.io/openbao/openbao:2.6.2";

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

/** The administrator's initial password is only used until the job has a role. It can be changed afterwards. */
const logins = {
  admin: `
login() { bao write -field=token auth/kubernetes/login role=${registrar} jwt=@"$TOKEN_FILE"; }
if ! token=$(login 2>/dev/null); then
  VAULT_TOKEN=$(bao write -field=token auth/userpass/login/admin password=@"$CREDENTIAL_FILE")
  export VAULT_TOKEN
  bao policy write ${registrar} - <<EOF
${registrarPolicy("$PKI")}
EOF
  bao write auth/kubernetes/role/${registrar} token_policies=${registrar} token_ttl=5m \\
    bound_service_account_names=${registrar} bound_service_account_namespaces=${namespace}
  bao token revoke -self
  unset VAULT_TOKEN
  token=$(login)
fi`,
  approle: `
token=$(bao write -field=token auth/approle/login role_id=${registrar} secret_id=@"$CREDENTIAL_FILE")`,
};

/** Returns the policy that the job needs. */
export function registrarPolicy(pki: string): string {
  const rule = (path: string, ...capabilities: string[]) =>
    `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }`;
  return [
    rule("sys/auth/downstream-*", "read", "update", "sudo"),
    ...["auth", "sys/policies/acl", `${pki}/roles`].map((path) => rule(`${path}/downstream-*`, "create", "update")),
  ].join("\n");
}

const registration = `
export VAULT_TOKEN="$token"
bao read "sys/auth/$MOUNT" >/dev/null 2>&1 || bao write "sys/auth/$MOUNT" type=kubernetes
accessor=$(bao read -field=accessor "sys/auth/$MOUNT")
bao write "auth/$MOUNT/config" kubernetes_host="$ENDPOINT" kubernetes_ca_cert=@"$CLUSTER_CA_FILE" disable_local_ca_jwt=true
bao write "$PKI/roles/$MOUNT" allowed_domains="$DOMAINS" allow_subdomains=true allow_bare_domains=true \\
  allow_localhost=false allow_ip_sans=false key_type=any require_cn=false max_ttl=2160h >/dev/null

# Creates a role with the policy on standard input. Arguments: name, namespaces, service accounts.
role() {
  bao policy write "$MOUNT.$1" -
  bao write "auth/$MOUNT/role/$1" token_policies="$MOUNT.$1" token_ttl=1h audience="$ENDPOINT" \\
    bound_service_account_namespaces="$2" bound_service_account_names="$3" </dev/null
}
role external-secrets external-secrets ${kubernetesLogin.account} <<EOF
path "$KV/data/$CLUSTER/*" { capabilities = ["read"] }
path "$KV/metadata/$CLUSTER/*" { capabilities = ["read", "list"] }
EOF
role cert-manager cert-manager ${kubernetesLogin.account} <<EOF
path "$PKI/sign/$MOUNT" { capabilities = ["update"] }
EOF
own="{{identity.entity.aliases.$accessor.metadata.service_account_namespace}}"
role apps '*' '*' <<EOF
path "$KV/data/$CLUSTER/$own/*" { capabilities = ["read"] }
path "+/creds/$CLUSTER.$own" { capabilities = ["read"] }
path "+/creds/$CLUSTER.$own.*" { capabilities = ["read"] }
EOF
bao token revoke -self
`;

export function registrarAccount(): KubernetesObject {
  return serviceAccount(registrar);
}

/** Returns the job for a cluster. Its pod starts once the cluster has a kubeconfig. */
export function vaultRegistration(
  { name, endpoint, domain }: { name: string; endpoint: string; domain: string },
  server: VaultServer,
): KubernetesObject {
  const { authority } = server;
  const copied = typeof authority === "object" ? authority.source : undefined;
  const file = (secret: string, key: string, path: string) => ({ secret: { name: secret, items: [{ key, path }] } });
  const sources = [
    file(accessSecret(name), "ca.crt", "cluster.crt"),
    file(server.credential, "value", "credential"),
    ...(copied ? [file(copied, "value", "server.crt")] : []),
  ];
  const container = {
    name: "register",
    image,
    command: ["sh", "-euc", `${logins[server.login]}${registration}`.trimStart()],
    env: environment({
      HOME: "/tmp",
      VAULT_ADDR: server.url,
      VAULT_NAMESPACE: server.namespace,
      VAULT_CACERT: copied && "/inputs/server.crt",
      VAULT_CACERT_BYTES: typeof authority === "string" ? authority : undefined,
      TOKEN_FILE: "/var/run/secrets/kubernetes.io/serviceaccount/token",
      CREDENTIAL_FILE: "/inputs/credential",
      CLUSTER_CA_FILE: "/inputs/cluster.crt",
      CLUSTER: name,
      MOUNT: kubernetesLogin.mountOf(name),
      ENDPOINT: endpoint,
      // The cluster's own name identifies it in client certificates.
      DOMAINS: `${domain},${name}`,
      KV: server.path,
      PKI: server.pki,
    }),
    volumeMounts: [{ name: "inputs", mountPath: "/inputs", readOnly: true }],
  };
  const volumes = [{ name: "inputs", projected: { sources } }];
  return cronJob(`${name}-vault`, namespace, podSpec(container, { serviceAccountName: registrar, volumes }));
}
