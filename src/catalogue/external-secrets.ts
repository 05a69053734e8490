import { z } from "zod";
import {
  defineAddon,
  deployments,
  type ExpectedSecret,
  type KubernetesObject,
  type Platform,
  secretPlaceholder,
} from "../addons/addon.ts";
import { authorityNeed } from "../addons/common-needs.ts";
import { budgetValues, replicaSettings, replicasOf, spreadOverNodes } from "../addons/placement.ts";
import { extraPathWarnings } from "../addons/url-paths.ts";
import { appRoleAccess, appRoleProblems, appRoleSettings, vaultSecrets, vaultUrlWarnings } from "./openbao/app-role.ts";
import { kubernetesLogin, loginAccount, vaultAuthority } from "./openbao/vault-login.ts";

const infisical = z.strictObject({
  /** URL of the Infisical API. @default https://app.infisical.com/api */
  url: z.url({ protocol: /^https$/ }).default("https://app.infisical.com/api"),
  /** Client ID of the machine identity; its secret is `orrery:infisicalClientSecret`. */
  clientId: z.string().min(1),
  /** Slug of the project. */
  project: z.string().min(1),
  /** Slug of the environment: `prod`. */
  environment: z.string().min(1),
  /** Folder of the secrets. @default / */
  path: z.string().regex(/^\//, "a path from the root of the project").default("/"),
});

const vault = appRoleSettings.extend({
  /** Mount path of the KV version 2 secrets engine. @default secret */
  path: z.string().min(1).default("secret"),
});

const settings = replicaSettings.extend({
  /** Store `infisical`: a project at Infisical, with universal authentication. @default none */
  infisical: infisical.optional(),
  /** Store `vault`: Vault or OpenBAO. @default none */
  vault: vault.optional(),
});
type Settings = z.output<typeof settings>;

const namespace = "external-secrets";

export default defineAddon({
  description: "creates Kubernetes Secrets from an external secret store",
  tested: "pods",
  sources: [
    "https://github.com/external-secrets/external-secrets, helm-chart-2.9.0: deploy/charts/external-secrets/values.yaml",
    "https://github.com/external-secrets/external-secrets, helm-chart-2.9.0: apis/externalsecrets/v1/secretsstore_infisical_types.go, secretstore_vault_types.go",
    "https://external-secrets.io/latest/introduction/stability-support/: only the newest minor version is maintained",
  ],
  chart: { repository: "https://charts.external-secrets.io", name: "external-secrets", version: "2.15.0" },
  namespace: { name: namespace, podSecurity: "restricted" },
  movable: true,
  settings,
  example: { infisical: { clientId: "a1b2c3", project: "platform", environment: "prod" } },
  warnings: (_, { vault: server, infisical: project }) => [
    ...vaultUrlWarnings("vault.url", server?.url),
    // Warn of anything after /api: Infisical's SDK appends /api, unless the URL ends with exactly that.
    ...extraPathWarnings("infisical.url", project?.url, /(?<=\/api)\/.*$/),
  ],
  check: (_, { vault: server }) => (server ? appRoleProblems(server) : []),
  values: (facts, chosen) => {
    const replicas = replicasOf(facts, chosen.replicas);
    const shared = (component: string) => ({
      replicaCount: replicas,
      podDisruptionBudget: budgetValues(facts, replicas),
      topologySpreadConstraints: spreadOverNodes({ "app.kubernetes.io/name": component }),
      // Other add-ons need it for their Secrets, and its objects cannot be applied while its webhook is unavailable.
      priorityClassName: "system-cluster-critical",
    });
    return {
      installCRDs: true,
      // Keeps the CRDs when the chart is uninstalled: deleting them would delete all ExternalSecrets with their
      // Secrets.
      crds: { annotations: { "helm.sh/resource-policy": "keep" } },
      ...shared("external-secrets"),
      leaderElect: replicas > 1,
      resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } },
      webhook: {
        ...shared("external-secrets-webhook"),
        resources: { requests: { cpu: "10m", memory: "32Mi" }, limits: { memory: "128Mi" } },
      },
      certController: { resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } } },
    };
  },
  objects: (facts, { infisical: project, vault: server }, platform) => [
    ...(project ? [store("infisical", infisicalAccess(project), platform)] : []),
    ...(server?.login === "kubernetes" ? loginAccount(namespace) : []),
    ...(server ? [store("vault", vaultAccess(facts.name, server), platform)] : []),
  ],
  needs: (_, { vault: server }) => authorityNeed(server?.authoritySecret, "vault.authoritySecret"),
  provides: () => ["crd:external-secrets.io"],
  definitions: {
    "external-secrets.io/v1": {
      namespaced: ["ExternalSecret", "SecretStore"],
      clusterWide: ["ClusterExternalSecret", "ClusterSecretStore"],
    },
    "external-secrets.io/v1alpha1": { namespaced: ["PushSecret"], clusterWide: ["ClusterPushSecret"] },
    "generators.external-secrets.io/v1alpha1": { namespaced: ["Password"] },
  },
  workloads: () => deployments("external-secrets", "external-secrets-cert-controller", "external-secrets-webhook"),
  secrets: (_, { infisical: project, vault: server }) => [
    ...(project ? [clientSecret(project)] : []),
    ...vaultSecrets(namespace, server),
  ],
});

function clientSecret({ clientId, project }: NonNullable<Settings["infisical"]>): ExpectedSecret {
  return {
    configKey: "infisicalClientSecret",
    description: `client secret of the machine identity that reads the Infisical project ${project}`,
    name: "infisical",
    namespace,
    keys: { "client-id": clientId, "client-secret": secretPlaceholder },
  };
}

/** @param name of the store, and of its provider in External Secrets */
function store(name: string, access: Record<string, unknown>, platform?: Platform): KubernetesObject {
  return {
    apiVersion: "external-secrets.io/v1",
    kind: "ClusterSecretStore",
    metadata: { name },
    spec: {
      provider: { [name]: access },
      // Keep Capsule's tenants from using the store. Their owners can create ExternalSecrets, and would read all
      // secrets in it.
      ...(platform?.settings.capsule ? { conditions: [{ namespaceSelector: outsideTenants }] } : {}),
    },
  };
}

const outsideTenants = { matchExpressions: [{ key: "capsule.clastix.io/tenant", operator: "DoesNotExist" }] };

function infisicalAccess(chosen: NonNullable<Settings["infisical"]>): Record<string, unknown> {
  const key = (name: string) => ({ name: clientSecret(chosen).name, namespace, key: name });
  return {
    hostAPI: chosen.url,
    auth: { universalAuthCredentials: { clientId: key("client-id"), clientSecret: key("client-secret") } },
    secretsScope: {
      projectSlug: chosen.project,
      environmentSlug: chosen.environment,
      secretsPath: chosen.path,
    },
  };
}

function vaultAccess(cluster: string, chosen: NonNullable<Settings["vault"]>): Record<string, unknown> {
  const { path, authoritySecret: name, privateAuthority, login, mount = kubernetesLogin.mountOf(cluster) } = chosen;
  const own = privateAuthority
    ? { type: "Secret", name: vaultAuthority(namespace).name, namespace, key: "ca.crt" }
    : undefined;
  const caProvider = name ? { type: "Secret", name, namespace: "cert-manager", key: "tls.crt" } : own;
  const serviceAccountRef = { name: kubernetesLogin.account, namespace };
  const auth =
    login === "kubernetes" ? { auth: { kubernetes: { mountPath: mount, role: namespace, serviceAccountRef } } } : {};
  return appRoleAccess(cluster, chosen, { path, version: "v2", caProvider, ...auth }, { namespace });
}
