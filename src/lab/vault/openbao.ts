/**
 * The Kubernetes logins of downstream clusters in OpenBAO or Vault. The lab does not run the script that creates them;
 * `npm run test:real -- servers/services` does, with a real Vault.
 * Source: github.com/openbao/openbao, v2.6.2: builtin/credential/kubernetes/path_login.go, token_review.go (without a
 * token of its own, the server presents the client's to the cluster's API).
 */
import type { ClusterApi } from "../kubernetes/api.ts";
import { type Account, isAllowed } from "../kubernetes/rbac.ts";
import type { Yaml } from "../talos/interface.ts";
import type { World } from "../world/world.ts";

interface Login {
  cluster: string;
  endpoint: string;
  /** Domains that can have certificates. */
  domains: string[];
}

declare module "../world/state.ts" {
  interface WorldParts {
    /** Logins by their mount path. */
    vault: Record<string, Login>;
  }
}

export function register(world: World, mount: string, login: Login): void {
  const logins = world.part("vault", () => ({}));
  if (JSON.stringify(logins[mount]) === JSON.stringify(login)) return;
  logins[mount] = login;
  world.record("vault.register", mount);
}

interface Attempt {
  mount: string;
  role: string;
  account: Account;
  /** @default that of the cluster's API */
  audiences?: string[];
  /** Secret with the server's CA certificate. @default none is needed */
  authority?: { name: string; namespace: string } | undefined;
}

/** @throws Error with the message that the client shows */
export function logIn(api: ClusterApi, { mount, role, account, audiences, authority }: Attempt): Login {
  if (authority && !api.get("v1", "Secret", authority.name, authority.namespace)) {
    throw new Error(`secrets "${authority.name}" not found`);
  }
  const login = api.world.state.parts.vault?.[mount];
  const isBound = role === "apps" || (account.namespace === role && account.name === "vault-login");
  const isReviewed =
    login !== undefined &&
    login.cluster === api.state.bootstrap?.cluster &&
    (audiences?.includes(login.endpoint) ?? true) &&
    isAllowed(api, account, { verb: "create", resource: "tokenreviews" });
  if (!isBound || !isReviewed) throw new Error(`PUT /v1/auth/${mount}/login: Code: 403. permission denied`);
  return login;
}

/** Reads a key for a store of external-secrets. Every key that the role can read exists. */
export function readSecret(api: ClusterApi, { auth, caProvider }: Yaml, key: string): string {
  const { mountPath: mount, role, serviceAccountRef: account } = auth.kubernetes;
  const { cluster } = logIn(api, { mount, role, account, audiences: account.audiences, authority: caProvider });
  if (!key.startsWith(`${cluster}/`)) throw new Error(`GET /v1/secret/data/${key}: Code: 403. permission denied`);
  return `value of ${key}`;
}

/** Signs a certificate for an issuer of cert-manager. */
export function sign(api: ClusterApi, { auth, caBundleSecretRef, path }: Yaml, names: readonly string[]): void {
  const namespace = "cert-manager";
  const {
    mountPath,
    role,
    serviceAccountRef: { name, audiences = [] },
  } = auth.kubernetes;
  const mount = mountPath.replace("/v1/auth/", "");
  const authority = caBundleSecretRef && { name: caBundleSecretRef.name, namespace };
  const { domains } = logIn(api, { mount, role, account: { name, namespace }, audiences, authority });
  if (!path.endsWith(`/sign/${mount}`)) throw new Error(`POST /v1/${path}: Code: 403. permission denied`);
  const other = names.find((each) => !domains.some((domain) => `.${each}`.endsWith(`.${domain}`)));
  if (other) throw new Error(`subject alternate name ${other} not allowed by this role`);
}
