import { z } from "zod";
import {
  chartVersionFor,
  defineAddon,
  deployments,
  type ExpectedSecret,
  type KubernetesObject,
  secretPlaceholder,
  type Values,
} from "../../addons/addon.ts";
import { serverSideDiff } from "../../addons/argocd.ts";
import { embeddedYaml } from "../../addons/embedded-yaml.ts";
import { sshProblems } from "../../addons/git-access.ts";
import {
  discoveryPath,
  everyAccount,
  exactIssuerOf,
  issuerName,
  issuerProblems,
  loginSettings,
  removedSlashWarnings,
  secretOfClient,
} from "../../addons/login.ts";
import { gitClaims } from "../../addons/outside-claims.ts";
import { budgetValues, replicasOf } from "../../addons/placement.ts";
import { extraPathWarnings, repositoryPathWarnings } from "../../addons/url-paths.ts";
import { compareVersions } from "../../config/compatibility.ts";
import { problemIf } from "../../config/problems.ts";
import { dnsName } from "../../config/values.ts";
import type { ClusterFacts } from "../../model/facts.ts";
import { appsApplication, platformApplication } from "../../model/git-objects.ts";
import { clusterApps } from "./cluster-apps.ts";

const login = loginSettings.extend({
  /** Group with full access. @default argocd-admins */
  adminGroup: issuerName.default("argocd-admins"),
  /** Group with read-only access, or `"*"` for every account at the issuer. Other users get no access. @default argocd-readers */
  readerGroup: issuerName.default("argocd-readers"),
  /**
   * Keeps a slash at the end of `issuer`. Argo CD needs the same text as the tokens have.
   * @default true for the API server's issuer, and for the usual URLs of Authentik, Auth0 and Entra ID
   */
  exactIssuer: z.boolean().optional(),
});

const settings = z.strictObject({
  /** Git repository that holds the cluster's applications. */
  repository: z.strictObject({
    /** Git repository of the applications. */
    url: z
      .string()
      .regex(/^(https:\/\/|ssh:\/\/|git@)\S+$/, 'a Git URL such as "https://git.example.net/clusters.git"'),
    /** Folder of this cluster. @default clusters/<cluster>/apps */
    path: z.string().regex(/^[^/]/, "a folder without a slash before it").optional(),
    /**
     * Layout of the folder: `manifests` at any depth, which form one application, or `folders`, each of which becomes
     * an application and a namespace of the same name through an ApplicationSet. The other two layouts are for
     * downstream clusters, where Orrery sets them from `downstream.apps`.
     * @default manifests
     */
    layout: z.enum(["manifests", "folders", "downstream", "downstream-workloads"]).default("manifests"),
    /** Branch, tag or commit. @default HEAD */
    revision: z.string().min(1).default("HEAD"),
    /**
     * User of a private repository; the token is `orrery:argocdRepositoryToken`. A URL with SSH also needs
     * `existingSecrets: true` and a Secret with `sshPrivateKey`. @default a public repository
     */
    username: z.string().min(1).optional(),
    /**
     * Git alone manages the add-ons that Argo CD delivers. Pulumi keeps only their namespaces and Secrets. @default
     * false
     */
    takesOver: z.boolean().default(false),
  }),
  /** Host name of the web interface. @default argocd.<domain of the cluster> */
  host: dnsName.optional(),
  /** Login with OpenID Connect. @default only the user admin */
  login: login.optional(),
  /** Replicas of the server and the repository server. @default 2, or 1 if only one node accepts pods */
  replicas: z.number().int().min(1).optional(),
});
type Settings = z.output<typeof settings>;

const namespace = "argocd";

export default defineAddon({
  description: "continuous delivery from a Git repository with Argo CD",
  tested: "process",
  sources: [
    "https://github.com/argoproj/argo-helm, argo-cd-9.3.7 (3.2), argo-cd-10.1.1 (3.4), argo-cd-10.4.0 (3.5) and argo-cd-10.21.3 (3.6): charts/argo-cd/values.yaml",
    "https://github.com/argoproj/argo-cd, v3.4.19 and v3.6.7: docs/operator-manual/tested-kubernetes-versions.md",
    "https://github.com/argoproj-labs/argocd-agent, acb60cd: install/kubernetes/argo-cd/: principal and agents use Redis",
    "https://argo-cd.readthedocs.io/en/stable/operator-manual/declarative-setup/: Application, repository Secret",
    "https://github.com/argoproj/argo-cd, v3.2.3: docs/operator-manual/health.md (health of Application), user-management/index.md (oidc.config), rbac.md, applicationset/Generators-Git.md",
  ],
  chart: {
    repository: "https://argoproj.github.io/argo-helm",
    name: "argo-cd",
    version: chartVersionFor("kubernetes", { "1.31": "9.3.7", "1.32": "10.2.2", "1.33": "10.11.7", "1.34": "10.21.3" }),
  },
  kubernetes: {
    // Argo CD 3.2
    "9.1 - 9.3": { from: "1.31", to: "1.34" },
    // Argo CD 3.3 or 3.4
    "9.4 - 10.2.2": { from: "1.32", to: "1.35" },
    // Argo CD 3.5
    "10.2.3 - 10.11": { from: "1.33", to: "1.36" },
    // Argo CD 3.6
    "10.12 - 10.21": { from: "1.34", to: "1.37" },
  },
  stepWarning,
  namespace: { name: namespace, podSecurity: "restricted" },
  namespaceReason: "Orrery creates its objects there",
  settings,
  example: { repository: { url: "https://git.example.net/clusters.git", username: "argocd" } },
  warnings: (facts, { repository, login: wanted }) => [
    ...repositoryPathWarnings("repository.url", repository.url),
    ...extraPathWarnings("login.issuer", wanted?.issuer, discoveryPath),
    ...(wanted ? removedSlashWarnings(facts, wanted) : []),
  ],
  owns: (facts, chosen) => {
    const { url, revision, layout, takesOver } = chosen.repository;
    if (layout.startsWith("downstream")) return [];
    const folder = folderOf(facts, chosen);
    const read = { path: { folder, usual: usualFolder(facts) } };
    return gitClaims({ url, branch: revision, read, written: takesOver ? [`${folder}/platform`] : [] });
  },
  check: (facts, { login: wanted, repository: { url, username, layout } }, _, existingSecrets = false) => [
    ...problemIf(layout.startsWith("downstream") && !facts.clusterApi, {
      path: "repository.layout",
      value: layout,
      message: "is only for downstream clusters",
      allowed: "manifests or folders",
    }),
    ...(wanted ? issuerProblems(facts, wanted) : []),
    ...(username ? sshProblems("argocd", url, "sshPrivateKey", existingSecrets) : []),
  ],
  values: (facts, { host, login: wanted, ...chosen }) => {
    const replicas = replicasOf(facts, chosen.replicas);
    const pdb = budgetValues(facts, replicas);
    return {
      crds: { install: true, keep: true },
      global: {
        domain: host ?? (facts.domain ? `argocd.${facts.domain}` : undefined),
        // Argo CD delivers all other add-ons, so its pods must not be the first to be evicted from a full node.
        priorityClassName: "system-cluster-critical",
        // Only Argo CD itself can access Redis and the repository server, as in its own manifests.
        networkPolicy: { create: true },
      },
      configs: {
        // TLS ends at the gateway.
        params: { "server.insecure": true },
        cm: {
          "resource.customizations.health.argoproj.io_Application": applicationHealth,
          ...(wanted ? { "oidc.config": oidcConfig(exactIssuerOf(facts, wanted), wanted.clientId) } : {}),
        },
        ...(wanted ? { rbac: rbac(wanted) } : {}),
      },
      controller: { resources: requestsAndLimits("250m", "512Mi", "2Gi") },
      server: { replicas, pdb, resources: requestsAndLimits("50m", "128Mi", "512Mi") },
      repoServer: {
        replicas,
        pdb,
        resources: requestsAndLimits("100m", "256Mi", "1Gi"),
        copyutil: { resources: requestsAndLimits("10m", "32Mi", "128Mi") },
      },
      applicationSet: { replicas, pdb, resources: requestsAndLimits("50m", "128Mi", "512Mi") },
      redis: { resources: requestsAndLimits("50m", "64Mi", "256Mi") },
      redisSecretInit: { resources: requestsAndLimits("10m", "32Mi", "128Mi") },
      // Unused until configured.
      dex: { enabled: false },
      notifications: { enabled: false },
    };
  },
  objects: (facts, chosen) => [layouts[chosen.repository.layout](facts, chosen), redisForAgents].flat(),
  after: ["dns", "crd:cert-manager.io", "crd:external-secrets.io"],
  provides: (_, { repository }) => [
    "delivery:argocd",
    "crd:argoproj.io",
    ...(repository.takesOver ? ["git:argocd"] : []),
  ],
  definitions: { "argoproj.io/v1alpha1": { namespaced: ["AppProject", "Application", "ApplicationSet"] } },
  workloads: () => [
    { kind: "StatefulSet", name: "argocd-application-controller" },
    ...deployments("argocd-applicationset-controller", "argocd-redis", "argocd-repo-server", "argocd-server"),
  ],
  secrets: (_, { repository, login: wanted }) => [
    ...(repository.username ? [repositoryToken(repository.url, repository.username)] : []),
    ...(wanted ? [secretOfClient(clientSecret, wanted)] : []),
  ],
  directOnly: "it must run before it can deliver add-ons",
});

/** Returns the resources of a component. The chart sets no requests, and pods without requests are evicted first. */
function requestsAndLimits(cpu: string, memory: string, limit: string): Values {
  return { requests: { cpu, memory }, limits: { memory: limit } };
}

const clientSecret: ExpectedSecret = {
  configKey: "argocdClientSecret",
  description: "client secret of Argo CD at the OpenID Connect issuer",
  name: "argocd-login",
  namespace,
  // Argo CD only resolves references to Secrets with this label.
  labels: { "app.kubernetes.io/part-of": "argocd" },
  keys: { "client-secret": secretPlaceholder },
};

const redisForAgents: KubernetesObject = {
  apiVersion: "networking.k8s.io/v1",
  kind: "NetworkPolicy",
  metadata: { name: "argocd-redis-for-agents", namespace },
  spec: {
    podSelector: { matchLabels: { "app.kubernetes.io/name": "argocd-redis" } },
    policyTypes: ["Ingress"],
    ingress: [
      {
        from: [{ podSelector: { matchLabels: { "app.kubernetes.io/part-of": "argocd-agent" } } }],
        ports: [{ protocol: "TCP", port: 6379 }],
      },
    ],
  },
};

function oidcConfig(issuer: string, clientId: string): string {
  return embeddedYaml({
    name: "OpenID Connect",
    issuer,
    clientID: clientId,
    clientSecret: `$${clientSecret.name}:client-secret`,
    requestedScopes: ["openid", "profile", "email", "groups"],
  });
}

/**
 * Returns Argo CD's RBAC settings. The default role is empty unless `readerGroup` is `*`, because every account gets
 * it, even one that has just signed up. Source: util/rbac/rbac.go (`enforce`).
 */
function rbac({ adminGroup, readerGroup, groupsClaim }: z.output<typeof login>): Values {
  const isOpen = readerGroup === everyAccount;
  const readers = isOpen ? "" : `g, ${csvField(readerGroup)}, role:readonly\n`;
  return {
    "policy.default": isOpen ? "role:readonly" : "",
    "policy.csv": `g, ${csvField(adminGroup)}, role:admin\n${readers}`,
    scopes: embeddedYaml([groupsClaim]).trimEnd(),
  };
}

/** Quotes a field if needed: Argo CD reads each line of its policy as CSV, and removes spaces before a field. */
function csvField(text: string): string {
  return /[",]|^\s/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/**
 * Health check for Applications, without which sync waves do not wait for each other. An Application's own health
 * status ignores missing objects. An Application whose source cannot be loaded fails the parent's sync, because a
 * waiting sync would never read the commit with the fix.
 */
const applicationHealth = `local health = obj.status and obj.status.health
if health and health.status == "Healthy" then
  if obj.status.sync and obj.status.sync.status == "Unknown" then
    return { status = "Degraded", message = "its source cannot be loaded" }
  end
  if obj.operation then
    return { status = "Progressing", message = "it is being synced" }
  end
end
if health and health.status then
  return { status = health.status, message = health.message or "" }
end
return { status = "Progressing", message = "not looked at yet" }
`;

function repositoryToken(url: string, username: string): ExpectedSecret {
  return {
    configKey: "argocdRepositoryToken",
    description: `token of ${username} for ${url}`,
    name: "cluster-repository",
    namespace,
    labels: { "argocd.argoproj.io/secret-type": "repository" },
    keys: { type: "git", url, username, password: secretPlaceholder },
  };
}

/**
 * Retries without a limit: otherwise Argo CD would not retry before the next commit, although the cause can be outside
 * of Git. With `refresh`, a retry uses the newest commit.
 */
const retry = { limit: -1, refresh: true, backoff: { duration: "15s", factor: 2, maxDuration: "5m" } } as const;

/**
 * Ignores the finalizers that Argo CD adds to Applications whose chart has jobs for its removal. If such an Application
 * is in Git, Argo CD would otherwise continuously remove and add them.
 * Source: github.com/argoproj/argo-cd, issues 17117 and 17433.
 */
const addedFinalizers = {
  group: "argoproj.io",
  kind: "Application",
  jqPathExpressions: [
    '.metadata.finalizers[]? | select(test("^(pre|post)-delete-finalizer[.]argocd[.]argoproj[.]io"))',
  ],
};

/**
 * Sync option for a whole Application. By default, Argo CD prunes in the foreground, and Kubernetes deletes all parts
 * of a downstream cluster at once. That cluster's ProxmoxCluster can then lose its credentials, and is never deleted.
 * The option does not exist for single objects.
 * Source: github.com/argoproj/argo-cd, v3.4.4: controller/sync.go.
 */
export const pruneInBackground = "PrunePropagationPolicy=background";

const layouts = {
  manifests: appsAndPlatform,
  folders: appOfFolders,
  downstream: ({ name }: ClusterFacts, { repository }: Settings) =>
    clusterApps([{ name, layout: "single" }], repository, true),
  "downstream-workloads": ({ name }: ClusterFacts, { repository }: Settings) =>
    clusterApps([{ name, layout: "workloads" }], repository, true),
};

function folderOf(facts: Pick<ClusterFacts, "name">, { repository }: Settings): string {
  return repository.path ?? usualFolder(facts);
}

function usualFolder({ name }: Pick<ClusterFacts, "name">): string {
  return `clusters/${name}/apps`;
}

/** Matches the files that `render` writes. In Argo CD's patterns, `*` also matches slashes. */
const renderedFiles = "{platform/*,downstream/*}";

/**
 * Returns one Application for the user's objects, and one for the rendered add-ons (the platform). Argo CD rejects a
 * whole sync if one kind is unknown, so the user's objects cannot share an Application with the add-ons that define
 * their kinds. Argo CD only prunes an Application's last object if `allowEmpty` is set. With `takesOver`, the
 * platform's Application does not need that, because `render` always writes an object for it.
 */
function appsAndPlatform(facts: ClusterFacts, chosen: Settings): KubernetesObject[] {
  const { takesOver } = chosen.repository;
  return [
    appOfFiles(facts, chosen, { name: appsApplication, exclude: renderedFiles, allowEmpty: takesOver }),
    appOfFiles(facts, chosen, { name: platformApplication, include: renderedFiles, allowEmpty: !takesOver }),
  ];
}

function appOfFiles(
  facts: ClusterFacts,
  chosen: Settings,
  { name, allowEmpty, ...files }: { name: string; allowEmpty: boolean; include?: string; exclude?: string },
): KubernetesObject {
  const { repository } = chosen;
  return {
    apiVersion: "argoproj.io/v1alpha1",
    kind: "Application",
    metadata: { name, namespace },
    spec: {
      project: "default",
      source: {
        repoURL: repository.url,
        targetRevision: repository.revision,
        path: folderOf(facts, chosen),
        directory: { recurse: true, ...files },
      },
      destination: { server: "https://kubernetes.default.svc", namespace },
      ignoreDifferences: [addedFinalizers],
      syncPolicy: {
        automated: { prune: true, selfHeal: true, ...(allowEmpty && { allowEmpty }) },
        syncOptions: [pruneInBackground],
        retry: { ...retry },
      },
    },
  };
}

/**
 * One application for each subfolder of the cluster's folder; `platform` contains objects for Argo CD's own namespace.
 */
function appOfFolders(facts: ClusterFacts, chosen: Settings): KubernetesObject {
  const { url, revision } = chosen.repository;
  return {
    apiVersion: "argoproj.io/v1alpha1",
    kind: "ApplicationSet",
    metadata: { name: "apps", namespace },
    spec: {
      goTemplate: true,
      goTemplateOptions: ["missingkey=error"],
      generators: [{ git: { repoURL: url, revision, directories: [{ path: `${folderOf(facts, chosen)}/*` }] } }],
      // Deleting a folder by mistake does not delete its resources from the cluster.
      syncPolicy: { preserveResourcesOnDeletion: true },
      template: {
        metadata: { name: "{{ .path.basenameNormalized }}", annotations: { ...serverSideDiff } },
        spec: {
          project: "default",
          source: { repoURL: url, targetRevision: revision, path: "{{ .path.path }}" },
          destination: { server: "https://kubernetes.default.svc", namespace: "{{ .path.basenameNormalized }}" },
          ignoreDifferences: [addedFinalizers],
          syncPolicy: {
            automated: { prune: true, selfHeal: true },
            syncOptions: ["CreateNamespace=true", "ServerSideApply=true", pruneInBackground],
            retry: { ...retry },
          },
        },
      },
    },
  };
}

/**
 * Warns about the breaking changes that an upgrade of the chart passes.
 * Sources: argoproj/argo-cd, v3.6.7: docs/operator-manual/upgrading/3.4-3.5.md and 3.5-3.6.md, and issue 29068.
 */
function stepWarning(from: string, to: string): string | undefined {
  const notes = Object.entries({
    "10.2.3":
      "from 3.5 on, Argo CD renders charts with Helm 4, which treats null values differently and needs insecureOCIForceHttp for registries without TLS",
    "10.20.9":
      "from 3.6.6 on, your Applications need helm.skipSchemaValidation for a chart whose schema refers to a URL",
  }).flatMap(([first, note]) => (compareVersions(from, first) < 0 && compareVersions(to, first) >= 0 ? note : []));
  if (notes.length === 0) return undefined;
  return `${notes.join("; ")}; to postpone the upgrade, set charts.argocd to ${from} in the release`;
}
