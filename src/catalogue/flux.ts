import { posix } from "node:path";
import { z } from "zod";
import type { Problem } from "../addons/addon.ts";
import {
  chartVersionFor,
  defineAddon,
  deployments,
  type ExpectedSecret,
  type KubernetesObject,
  secretPlaceholder,
} from "../addons/addon.ts";
import { inRange } from "../addons/charts/version-range.ts";
import { sshProblems, usesSsh } from "../addons/git-access.ts";
import { gitClaims } from "../addons/outside-claims.ts";
import { repositoryPathWarnings } from "../addons/url-paths.ts";
import { needsRealCluster } from "../config/command-name.ts";
import { problemIf } from "../config/problems.ts";
import type { ClusterFacts } from "../model/facts.ts";
import { appsKustomization } from "../model/git-objects.ts";

const settings = z.strictObject({
  /**
   * Git repository with the files of `up --push`.
   * @default none: Pulumi creates the objects that Flux applies
   */
  repository: z
    .strictObject({
      /** Git repository that Flux follows. */
      url: z.string().regex(/^(https|ssh):\/\/\S+$/, 'a Git URL such as "https://git.example.net/clusters.git"'),
      /** Folder of this cluster. @default clusters/<cluster>/flux/platform */
      path: z.string().min(1).optional(),
      /**
       * Folder of your applications, such as `clusters/sol/flux/apps`. It has its own Kustomization, so its objects can
       * use the CRDs of add-ons. @default none
       */
      appsPath: z.string().regex(/^[^/]/, "a folder without a slash before it").optional(),
      /** Branch that Flux follows. @default main */
      branch: z.string().min(1).default("main"),
      /**
       * User of a private repository; the token is `orrery:fluxRepositoryToken`. A URL with SSH also needs
       * `existingSecrets: true` and a Secret with `identity` and `known_hosts`. @default a public repository
       */
      username: z.string().min(1).optional(),
      /**
       * Git alone manages the add-ons that Flux delivers. Pulumi keeps only their namespaces and Secrets.
       * @default false
       */
      takesOver: z.boolean().default(false),
    })
    .optional(),
  /** Installs the controllers that find new images and commit their tags to Git. @default false */
  imageAutomation: z.boolean().default(false),
});

const namespace = "flux-system";

export default defineAddon({
  description: "continuous delivery with Flux, from a Git repository or from objects that Pulumi creates",
  tested: "process",
  sources: [
    "https://github.com/fluxcd-community/helm-charts, flux2-2.16.4 and flux2-2.18.3: charts/flux2/values.yaml, templates/",
    "https://github.com/fluxcd/flux2, up to v2.9.5: .github/workflows/conformance.yaml (Kubernetes versions); manifests/bases (priorities)",
    "https://github.com/fluxcd/source-controller, v1.6.2: docs/spec/v1/gitrepositories.md",
    "https://github.com/fluxcd/kustomize-controller, v1.6.1: docs/spec/v1/kustomizations.md",
  ],
  chart: {
    repository: "https://fluxcd-community.github.io/helm-charts",
    name: "flux2",
    version: chartVersionFor("kubernetes", { "1.31": "2.16.4", "1.33": "2.18.3", "1.34": "2.19.1", "1.35": "2.20.0" }),
  },
  // These charts have Flux 2.6, 2.8, 2.9 and 2.10.
  kubernetes: {
    "2.16": { from: "1.31", to: "1.33" },
    "2.18": { from: "1.33", to: "1.35" },
    "2.19": { from: "1.34", to: "1.36" },
    "2.20": { from: "1.35" },
  },
  // Source: fluxcd.io/blog/2026/06/flux-v2.9.0.
  stepWarning: (from, to) =>
    inRange(from, "<2.19") && inRange(to, ">=2.19")
      ? `Flux 2.9 removes the APIs v1beta2 for images and notifications; if the cluster has ever used them, first run \`${needsRealCluster("flux migrate")}\` for it and for your repository`
      : undefined,
  namespace: { name: namespace, podSecurity: "restricted" },
  namespaceReason: "Orrery creates its objects there",
  settings,
  example: { repository: { url: "https://git.example.net/clusters.git", username: "flux" } },
  warnings: (_, { repository }) => repositoryPathWarnings("repository.url", repository?.url),
  owns: ({ name }, { repository }) => {
    if (!repository) return [];
    const { url, branch, path, appsPath, takesOver } = repository;
    const platform = `clusters/${name}/flux/platform`;
    const read = {
      path: { folder: path ?? platform, usual: platform },
      appsPath: { folder: appsPath, usual: `clusters/${name}/flux/apps` },
    };
    return gitClaims({ url, branch, read, written: takesOver ? [platform] : [] });
  },
  check: (facts, { repository }, _, existingSecrets = false) =>
    repository
      ? [
          ...sshProblems("flux", repository.url, "identity and known_hosts", existingSecrets),
          ...appsPathProblems(facts, repository),
        ]
      : [],
  values: (_, { imageAutomation }) => {
    // Flux delivers all other add-ons, so its pods must not be the first to be evicted from a full node.
    const first = { priorityClassName: "system-cluster-critical" };
    return {
      installCRDs: true,
      // Keeps the CRDs when the chart is uninstalled: deleting them would delete all HelmReleases, and a
      // reinstalled Flux would uninstall their charts.
      crds: { annotations: { "helm.sh/resource-policy": "keep" } },
      policies: { create: true },
      // No multi-tenancy lockdown: objects in this namespace may apply anything, and only Pulumi and Flux create them.
      multitenancy: { enabled: false },
      sourceController: { create: true, ...first },
      helmController: { create: true, ...first },
      kustomizeController: { create: true, ...first },
      notificationController: { create: true },
      imageAutomationController: { create: imageAutomation },
      imageReflectionController: { create: imageAutomation },
    };
  },
  valuesOfOthers: () => ({ openbao: { injector: { webhook: { annotations: ignoredByFlux } } } }),
  objects: (facts, chosen) => fromGit(facts, chosen),
  provides: (_, { repository }) => [
    "delivery:flux",
    ...(repository?.takesOver ? ["git:flux"] : []),
    "crd:helm.toolkit.fluxcd.io",
    "crd:kustomize.toolkit.fluxcd.io",
    "crd:source.toolkit.fluxcd.io",
  ],
  definitions: {
    "helm.toolkit.fluxcd.io/v2": { namespaced: ["HelmRelease"] },
    "kustomize.toolkit.fluxcd.io/v1": { namespaced: ["Kustomization"] },
    "source.toolkit.fluxcd.io/v1": {
      namespaced: ["Bucket", "GitRepository", "HelmChart", "HelmRepository", "OCIRepository"],
    },
    "notification.toolkit.fluxcd.io/v1": { namespaced: ["Receiver"] },
    "notification.toolkit.fluxcd.io/v1beta3": { namespaced: ["Alert", "Provider"] },
  },
  workloads: ({ imageAutomationController }) => [
    ...deployments("helm-controller", "kustomize-controller", "notification-controller", "source-controller"),
    ...((imageAutomationController as { create?: boolean } | undefined)?.create
      ? deployments("image-automation-controller", "image-reflector-controller")
      : []),
  ],
  secrets: (_, { repository }) => (repository?.username ? [repositoryToken(repository.url, repository.username)] : []),
  selectedBy: [{ fluxcd: "true" }],
  directOnly: "it must run before it can deliver add-ons",
});

/** For OpenBAO's webhook: the injector sets its `caBundle`, which Flux's drift detection would keep removing. */
const ignoredByFlux = { "helm.toolkit.fluxcd.io/driftDetection": "disabled" };

function repositoryToken(url: string, username: string): ExpectedSecret {
  return {
    configKey: "fluxRepositoryToken",
    description: `token of ${username} for ${url}`,
    name: "cluster-repository",
    namespace,
    keys: { username, password: secretPlaceholder },
  };
}

/**
 * Rejects a folder that overlaps the folders of the rendered add-ons, because two Kustomizations would apply and prune
 * the same objects.
 */
function appsPathProblems({ name }: ClusterFacts, { path, appsPath }: { path?: string; appsPath?: string }): Problem[] {
  if (appsPath === undefined) return [];
  const contains = (outer: string, inner: string): boolean =>
    posix.join("/", inner, "/").startsWith(posix.join("/", outer, "/"));
  const rendered = ["flux/platform", "flux/objects", "apps/downstream"].map((folder) => `clusters/${name}/${folder}`);
  const other = [...(path ? [path] : []), ...rendered].find(
    (each) => contains(each, appsPath) || contains(appsPath, each),
  );
  return problemIf(other !== undefined, {
    path: "repository.appsPath",
    value: appsPath,
    message: `overlaps ${other}, which belongs to the platform`,
    allowed: "a folder that is neither above nor below it",
  });
}

/** Returns the GitRepository, and the Kustomizations for the rendered add-ons and for the user's applications. */
function fromGit({ name }: ClusterFacts, { repository }: z.output<typeof settings>): KubernetesObject[] {
  if (!repository) return [];
  const { url, branch, username, appsPath, path = `clusters/${name}/flux/platform` } = repository;
  const metadata = { name: namespace, namespace };
  return [
    {
      apiVersion: "source.toolkit.fluxcd.io/v1",
      kind: "GitRepository",
      metadata,
      spec: {
        interval: "1m",
        url,
        ref: { branch },
        ...(username || usesSsh(url) ? { secretRef: { name: "cluster-repository" } } : {}),
      },
    },
    kustomization(namespace, path),
    // Removing the setting must not delete the applications and their volumes.
    ...(appsPath ? [kustomization(appsKustomization, appsPath, { deletionPolicy: "Orphan" })] : []),
  ];
}

function kustomization(name: string, path: string, options: object = {}): KubernetesObject {
  return {
    apiVersion: "kustomize.toolkit.fluxcd.io/v1",
    kind: "Kustomization",
    metadata: { name, namespace },
    spec: {
      interval: "10m",
      retryInterval: "1m",
      path: `./${path}`,
      prune: true,
      sourceRef: { kind: "GitRepository", name: namespace },
      ...options,
    },
  };
}
