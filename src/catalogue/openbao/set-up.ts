/**
 * Requests that OpenBAO runs at its first start. They create an administrator, a key-value store, a certificate
 * authority, and for each cluster a role that can read its secrets and request certificates.
 * Source: github.com/openbao/openbao, v2.6.2: website/content/docs/configuration/self-init.mdx (requests that run once,
 * in order, as JSON), concepts/profiles.mdx (values from the environment), docs/api/auth/approle.mdx,
 * docs/api/secret/pki.
 */

interface Request {
  operation: "update";
  path: string;
  data: Record<string, unknown>;
}

interface OpenbaoSetUp {
  /** Clusters that get a role with their name, which is also the role ID. */
  clusters: readonly string[];
  authority: string;
  domains: readonly string[];
}

export function openbaoSetUp(args: OpenbaoSetUp): Record<string, unknown> {
  return {
    initialize: [
      stanza("secrets", {
        "mount-secret": update("sys/mounts/secret", { type: "kv", options: { version: "2" } }),
      }),
      stanza("authority", authority(args)),
      stanza("administrator", administrator()),
      stanza("clusters", {
        "enable-approle": update("sys/auth/approle", { type: "approle" }),
        ...Object.assign({}, ...args.clusters.map((cluster) => roleOf(cluster, args.domains))),
      }),
      stanza("injector", {
        "enable-kubernetes": update("sys/auth/kubernetes", { type: "kubernetes" }),
        // OpenBAO reads the token and the CA certificate of its service account from the pod.
        "configure-kubernetes": update("auth/kubernetes/config", {
          kubernetes_host: "https://kubernetes.default.svc",
        }),
      }),
    ],
  };
}

/** Returns the allowed domains of each cluster's role in the JSON of a set-up; undefined if it is unreadable. */
export function certificateRolesIn(text: unknown): Map<string, string[]> | undefined {
  const roles = new Map<string, string[]>();
  try {
    JSON.parse(String(text), (_, value) => {
      const role = /^pki\/roles\/(.+)/.exec(value?.path)?.[1];
      if (role) roles.set(role, value.data.allowed_domains.toSorted());
      return value;
    });
    return roles;
  } catch {
    return undefined;
  }
}

function stanza(name: string, requests: Record<string, Request>): Record<string, unknown> {
  return { [name]: { request: Object.entries(requests).map(([key, request]) => ({ [key]: request })) } };
}

function update(path: string, data: Record<string, unknown>): Request {
  return { operation: "update", path, data };
}

function authority({ authority: commonName }: OpenbaoSetUp): Record<string, Request> {
  return {
    "mount-pki": update("sys/mounts/pki", { type: "pki", config: { max_lease_ttl: "87600h" } }),
    // The key never leaves OpenBAO.
    "generate-root": update("pki/root/generate/internal", {
      common_name: commonName,
      issuer_name: "root",
      key_type: "ec",
      key_bits: 256,
      ttl: "87600h",
    }),
  };
}

function administrator(): Record<string, Request> {
  const capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"];
  return {
    "policy-admin": update("sys/policies/acl/admin", {
      policy: `path "*" { capabilities = ${JSON.stringify(capabilities)} }`,
    }),
    "enable-userpass": update("sys/auth/userpass", { type: "userpass" }),
    "user-admin": update("auth/userpass/users/admin", {
      password: { eval_type: "string", eval_source: "env", env_var: "BAO_ADMIN_PASSWORD", require_present: true },
      token_policies: ["admin"],
    }),
  };
}

/** Returns one rule of an ACL policy in HCL, whose strings have the same syntax as in JSON. */
function policyRule(path: string, capabilities: string[]): string {
  const list = capabilities.map((capability) => JSON.stringify(capability)).join(", ");
  return `path ${JSON.stringify(path)} { capabilities = [${list}] }`;
}

function roleOf(cluster: string, domains: readonly string[]): Record<string, Request> {
  const name = `cluster-${cluster}`;
  const rules = [
    policyRule(`secret/data/${cluster}/*`, ["read"]),
    policyRule(`secret/metadata/${cluster}/*`, ["read", "list"]),
    policyRule(`pki/sign/${name}`, ["update"]),
  ];
  return {
    [`policy-${cluster}`]: update(`sys/policies/acl/${name}`, { policy: rules.join("\n") }),
    [`certificates-${cluster}`]: update(`pki/roles/${name}`, {
      // Includes the cluster's own name, which identifies it in client certificates.
      allowed_domains: [...domains, cluster],
      allow_subdomains: true,
      allow_bare_domains: true,
      key_type: "any",
      // Certificates of gateways only have alternative names.
      require_cn: false,
      max_ttl: "2160h",
    }),
    [`role-${cluster}`]: update(`auth/approle/role/${name}`, {
      token_policies: [name],
      token_ttl: "20m",
      token_max_ttl: "1h",
    }),
    // The role ID is predictable; the secret ID is the credential.
    [`role-id-${cluster}`]: update(`auth/approle/role/${name}/role-id`, { role_id: name }),
  };
}
