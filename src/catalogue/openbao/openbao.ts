import { z } from "zod";
import { untrustedNamesProblem } from "../../addons/acme.ts";
import {
  defineAddon,
  type ExpectedSecret,
  type KubernetesObject,
  secretPlaceholder,
  type Values,
} from "../../addons/addon.ts";
import { inRange } from "../../addons/charts/version-range.ts";
import { addressNeed, issuerNeed, storageNeed } from "../../addons/common-needs.ts";
import { canMoveReplicas, replicasOf, serviceFamilies } from "../../addons/placement.ts";
import { chartVersionOf } from "../../addons/versions/chart-version.ts";
import { openbaoPatchOfChart } from "../../addons/versions/earlier-versions.compat.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { dnsName } from "../../config/values.ts";
import { earlierTag, imageParts, imageVersion } from "../../model/defaults/images.ts";
import type { ClusterFacts } from "../../model/facts.ts";
import { nodesForPods } from "../../model/scheduling.ts";
import { certificateCheck } from "./certificate-check.ts";
import { openbaoNames, openbaoPrivileges, openbaoServer } from "./server.ts";
import { openbaoSetUp } from "./set-up.ts";
import { requiredAgents } from "./webhook.ts";

const clusterName = z.string().regex(/^[a-z]([a-z0-9-]*[a-z0-9])?$/, "the name of a cluster");

const settings = z.strictObject({
  /**
   * Servers, each with all data. Must be an odd number, to keep quorum. To remove servers, first remove them from the
   * Raft cluster. @default 3
   */
  replicas: z
    .number()
    .int()
    .min(1)
    .refine((count) => count % 2 === 1, "an odd number")
    .default(3),
  /** Volume of each server in GiB. @default 10 */
  storageGiB: z.number().int().min(1).default(10),
  /** Storage class of the volumes. @default the default class */
  storageClass: z.string().min(1).optional(),
  /** cert-manager ClusterIssuer that signs the servers' certificate. @default cluster-ca */
  issuer: z.string().min(1).default("cluster-ca"),
  /** Host name for people and other clusters, with its own address. @default inside the cluster only */
  host: dnsName.optional(),
  /** Injects secrets into pods with certain annotations. While the injector is down, Kubernetes rejects these pods. @default true */
  injector: z.boolean().default(true),
  /**
   * Unseals itself with `orrery:openbaoUnsealKey` and configures itself at its first start: a key-value store at
   * `secret/`, a certificate authority at `pki/`, the user `admin` with the password `orrery:openbaoAdminPassword`, and
   * a role for each cluster. Users who can read Secrets in the namespace can then read everything in OpenBAO.
   * @default false: run `bao operator init` yourself, and unseal it after every restart
   */
  selfSetUp: z
    .strictObject({
      /** Clusters that get an AppRole `cluster-<name>`, whose role ID is the same text. @default this one */
      clusters: z.array(clusterName).min(1).optional(),
      /** Domains that can have certificates. @default the cluster's domain */
      domains: z.array(z.string().min(1)).min(1).optional(),
    })
    .optional(),
});
type Settings = z.output<typeof settings>;

const { name, tlsSecret, setUpMap, unsealSecret, adminSecret } = openbaoNames;
const chart = { repository: "https://openbao.github.io/openbao-helm", name: "openbao", version: "0.30.9" };

export default defineAddon({
  description: "secret store with certificate authority and injector, highly available, with integrated storage",
  tested: "pods",
  sources: [
    "https://github.com/openbao/openbao-helm, openbao-0.29.2 (2.6.2): charts/openbao/values.yaml, templates/, Chart.yaml: Kubernetes 1.30 and newer",
    "https://github.com/openbao/openbao-helm/releases/tag/openbao-0.29.6: has 2.6.3, with security fixes",
    "https://github.com/openbao/openbao, v2.6.2: website/content/docs/configuration/: seal/static.mdx, self-init.mdx, storage/raft.mdx, audit.mdx; command/server.go: Initialize",
    "https://github.com/argoproj/argo-cd, v3.2.3: docs/user-guide/diffing.md",
  ],
  chart,
  kubernetes: { "0.29 - 0.30": { from: "1.30" } },
  // Source: openbao/openbao, v2.7.4: CHANGELOG.md.
  stepWarning: (from, to) =>
    inRange(from, "<0.30") && inRange(to, ">=0.30")
      ? "OpenBAO 2.7 needs plugins for LDAP, Kerberos, RADIUS, and seals with PKCS#11 or a cloud's KMS; if you use any of them, install those first"
      : undefined,
  // An older server may be unable to read the data. Source: openbao/openbao, v2.6.2, upgrade guide.
  upgradePath: { up: "any", down: "patch" },
  namespace: { name, podSecurity: "restricted" },
  namespaceReason: "its certificate and the settings of its clients contain the namespace",
  settings,
  example: { selfSetUp: { clusters: ["sol", "luna"] } },
  check,
  values: (facts, chosen, overrides) => ({
    global: { tlsDisable: false },
    injector: chosen.injector ? injector(facts, overrides) : { enabled: false },
    server: {
      ...openbaoServer({
        ...chosen,
        servers: Number(valueAt(overrides, ["server", "ha", "replicas"]) ?? chosen.replicas),
        setsItselfUp: chosen.selfSetUp !== undefined,
        budget: canMoveReplicas(facts, chosen.replicas),
      }),
      ...patchedImage(facts, overrides?.server, "image"),
    },
    ui: {
      enabled: true,
      activeOpenbaoPodOnly: true,
      ...(chosen.host ? publicService(facts.addresses, chosen.host) : {}),
    },
  }),
  valuesOfOthers: () => ({ argocd: keptAuthority }),
  objectsBefore: (facts, chosen) => [
    certificate(chosen),
    ...(chosen.selfSetUp ? [setUp(facts, chosen.selfSetUp)] : []),
  ],
  needs: (_, { issuer, host, storageClass }) => [
    storageNeed(name, storageClass),
    { capability: "crd:cert-manager.io" },
    issuerNeed(issuer, "issuer"),
    ...(host ? [addressNeed("leave out addons.openbao.settings.host")] : []),
  ],
  provides: () => ["openbao"],
  fixedSettings: {
    selfSetUp: { value: ["server", "updateStrategyType"], reason: "existing data can only be unsealed as before" },
  },
  remaining: [certificateCheck],
  voters: { value: "server.ha.replicas", removal: "bao operator raft remove-peer <pod>" },
  claimValues: ["server.dataStorage.size", "server.dataStorage.storageClass"],
  workloads: ({ injector }) => [
    { kind: "StatefulSet", name },
    ...((injector as { enabled?: boolean } | undefined)?.enabled
      ? ([{ kind: "Deployment", name: `${name}-agent-injector` }] as const)
      : []),
  ],
  secrets: (_, { selfSetUp }) => (selfSetUp ? [unsealKey, adminPassword] : []),
  awaited: false,
});

/**
 * Makes Argo CD ignore the webhook's `caBundle`. The chart leaves it empty and the injector fills it in, so Argo CD
 * would reset it.
 */
const keptAuthority = {
  configs: {
    cm: {
      "resource.customizations.ignoreDifferences.admissionregistration.k8s.io_MutatingWebhookConfiguration":
        'jqPathExpressions: [".webhooks[]?.clientConfig.caBundle"]\n',
    },
  },
};

const unsealKey: ExpectedSecret = {
  configKey: "openbaoUnsealKey",
  random: "hex64",
  description: "key that unseals OpenBAO: openssl rand -hex 32",
  name: unsealSecret,
  namespace: name,
  keys: { key: secretPlaceholder },
  // 32 bytes, as they are, in Base64, or in hexadecimal form.
  encrypts: { data: "all data of OpenBAO", lengths: [32, 43, 44, 64] },
};

const adminPassword: ExpectedSecret = {
  configKey: "openbaoAdminPassword",
  random: "hex32",
  description: "initial password of OpenBAO's user admin",
  name: adminSecret,
  namespace: name,
  keys: { password: secretPlaceholder },
};

/**
 * Returns the values that expose the web interface's Service with a load balancer. It also serves the API, and the
 * servers terminate TLS.
 */
function publicService({ serviceSubnets }: ClusterFacts["addresses"], host: string): Values {
  const { ipFamilyPolicy, ipFamilies } = serviceFamilies(serviceSubnets);
  return {
    serviceType: "LoadBalancer",
    serviceIPFamilyPolicy: ipFamilyPolicy,
    serviceIPFamilies: ipFamilies,
    annotations: { "external-dns.alpha.kubernetes.io/hostname": host },
  };
}

function hasChart(facts: ClusterFacts, range: string): boolean {
  return inRange(chartVersionOf(name, chart, facts), range);
}

/**
 * Returns the image tag that overrides the chart's. A tag in the release's `imageTags` applies to any chart. Orrery's
 * default tag only applies if the chart's OpenBAO is known to be of the same minor version and no newer, to avoid a
 * downgrade or an unwanted upgrade. An image in the stack file is left alone, because its repository may have neither
 * tag.
 */
function patchedImage(facts: ClusterFacts, overrides: unknown, key: "image" | "agentImage"): Values {
  if (["registry", "repository", "tag"].some((part) => valueAt(overrides, [key, part]))) return {};
  const isPatched = hasChart(facts, "=0.30.9") && inRange(imageVersion("openbao", facts), ">=2.7");
  if (isPatched || facts.release.imageTags?.openbao) return { [key]: { tag: imageParts("openbao", facts).tag } };
  const tag = openbaoPatchOfChart[chartVersionOf(name, chart, facts)];
  return tag && !earlierTag("openbao", facts) ? { [key]: { tag } } : {};
}

/**
 * Returns whether the injector's webhook can use `failurePolicy: Fail`, which could block all pods without Orrery's
 * `matchConditions`. It can't if the chart is too old to support those conditions, if the user's values replace them,
 * or if the injector isn't vault-k8s and so might use other annotations.
 */
function canRequireAgents(facts: ClusterFacts, overrides: unknown): boolean {
  const repository = String(valueAt(overrides, ["image", "repository"]) ?? "vault-k8s");
  const hasOwnConditions = valueAt(overrides, ["webhook", "matchConditions"]) !== undefined;
  return hasChart(facts, ">=0.29.2") && !hasOwnConditions && repository.endsWith("vault-k8s");
}

/** Returns the chart values of the injector, which runs at most one replica per node. */
function injector(facts: ClusterFacts, overrides: Values = {}): Values {
  const replicas = replicasOf(facts);
  return {
    enabled: true,
    replicas,
    // By default, an update starts an additional replica first, which needs another node.
    ...(nodesForPods(facts) > replicas
      ? {}
      : { strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } }),
    resources: { requests: { cpu: "50m", memory: "64Mi" }, limits: { memory: "256Mi" } },
    ...(canMoveReplicas(facts, replicas) ? { podDisruptionBudget: { maxUnavailable: 1 } } : {}),
    priorityClassName: "system-cluster-critical",
    securityContext: openbaoPrivileges,
    ...patchedImage(facts, overrides.injector, "agentImage"),
    ...(canRequireAgents(facts, overrides.injector) ? { webhook: requiredAgents } : {}),
  };
}

function check(facts: ClusterFacts, { replicas, issuer }: Settings): Problem[] {
  const places = nodesForPods(facts);
  const most = places % 2 === 1 ? places : places - 1;
  const note = most === 1 ? "OpenBAO is then down whenever its node is" : undefined;
  return [
    ...untrustedNamesProblem(issuer, "names inside the cluster, which the servers use for each other"),
    ...problemIf(replicas > places, {
      path: "replicas",
      value: replicas,
      message: "exceeds the number of nodes that accept pods; each node runs at most one server",
      allowed: `an odd number up to ${places}`,
      edits: most > 0 ? [{ purpose: "fit OpenBAO to the nodes", set: { replicas: most }, note }] : [],
    }),
  ];
}

function certificate({ issuer, host }: Settings): KubernetesObject {
  const services = [name, `${name}-active`, `${name}-standby`, `${name}-ui`];
  return {
    apiVersion: "cert-manager.io/v1",
    kind: "Certificate",
    metadata: { name: "openbao-server", namespace: name },
    spec: {
      secretName: tlsSecret,
      commonName: name,
      dnsNames: [
        ...services.flatMap((service) => [service, `${service}.${name}`, `${service}.${name}.svc`]),
        `*.${name}-internal`,
        `*.${name}-internal.${name}.svc`,
        "localhost",
        ...(host ? [host] : []),
      ],
      ipAddresses: ["127.0.0.1", "::1"],
      // Servers read the certificate only when they start. It is renewed after 400 days, so that one restart in the
      // following 400 days is enough. Some browsers accept at most 825 days.
      duration: "19200h",
      renewBefore: "9600h",
      privateKey: { algorithm: "ECDSA", size: 256 },
      issuerRef: { group: "cert-manager.io", kind: "ClusterIssuer", name: issuer },
    },
  };
}

function setUp(facts: ClusterFacts, { clusters, domains }: NonNullable<Settings["selfSetUp"]>): KubernetesObject {
  const wanted = openbaoSetUp({
    clusters: clusters ?? [facts.name],
    authority: `${facts.name} OpenBAO CA`,
    domains: domains ?? [facts.domain ?? `${facts.name}.internal`],
  });
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: setUpMap, namespace: name },
    data: { "set-up.json": JSON.stringify(wanted, null, 2) },
  };
}
