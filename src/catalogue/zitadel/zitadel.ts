import { z } from "zod";
import { defineAddon, deployments, type ExpectedSecret, secretPlaceholder, type Values } from "../../addons/addon.ts";
import { inRange } from "../../addons/charts/version-range.ts";
import { databaseClaimCheck } from "../../addons/claim-checks.ts";
import { missingHost, storageNeed } from "../../addons/common-needs.ts";
import { budgetValues, replicasOf, spreadOverNodes } from "../../addons/placement.ts";
import { postgresCluster } from "../../addons/postgres.ts";
import { gatewayNeeds, gatewayReference, parentOf } from "../../addons/routes.ts";
import { chartVersionOf } from "../../addons/versions/chart-version.ts";
import { imagePaths } from "../../addons/versions/image-values.ts";
import { problemIf } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { dnsName } from "../../config/values.ts";
import { hasChange } from "../../model/defaults/changes.ts";
import { imageParts, imageVersion } from "../../model/defaults/images.ts";
import type { ClusterFacts } from "../../model/facts.ts";
import { closeRegistration } from "./close-registration.ts";

const settings = z.strictObject({
  /** Host name for users and applications, which use it as issuer. @default auth.<domain of the cluster> */
  host: dnsName.optional(),
  /** Gateway for access over TLS. @default none: create your own route to the service zitadel */
  gateway: gatewayReference.optional(),
  /** Replicas of the server and of the login interface. @default 2, or 1 if only one node accepts pods */
  replicas: z.number().int().min(1).optional(),
  /** Settings of the database. */
  database: z
    .strictObject({
      /** Replicas, one of them the primary. @default 3, or the number of nodes that accept pods if there are fewer */
      instances: z.number().int().min(1).optional(),
      /** Volume of each replica in GiB. @default 10 */
      storageGiB: z.number().int().min(1).default(10),
      /** Storage class of the volumes. @default the default class */
      storageClass: z.string().min(1).optional(),
    })
    .prefault({}),
});
type Settings = z.output<typeof settings>;

const name = "zitadel";
const database = "zitadel-database";
const authority = "/database-authority";
// The chart's values schema refers to raw.githubusercontent.com, so Helm needs that host even for a vendored chart. The
// default stays at chart 9, because chart 10 generates the key of the login, and replaces it each time Argo CD renders
// the chart.
const chart = { repository: "https://charts.zitadel.com", name: "zitadel", version: "9.34.1" };

export default defineAddon({
  description: "identity provider for users and applications with OpenID Connect and SAML, with its own database",
  tested: "objects",
  sources: [
    "https://github.com/zitadel/zitadel-charts, zitadel-9.34.0 (v4.13.0): charts/zitadel/values.yaml, templates/, Chart.yaml: Kubernetes 1.30 and newer",
    "https://github.com/zitadel/zitadel-charts, zitadel-9.34.0: examples/cloudnativepg, examples/3-referenced-secrets",
    "https://github.com/zitadel/zitadel-charts/pull/593: 9.34.1 has v4.13.1, and other probes for the login",
    "https://github.com/zitadel/zitadel-charts/issues/614: last tags of the image with kubectl",
    "https://github.com/zitadel/zitadel, v4: apps/login/Dockerfile: HOSTNAME; cmd/setup/03.go: the first user's login name; cmd/defaults.yaml: DefaultInstance",
  ],
  chart,
  kubernetes: { "9.34": { from: "1.30" } },
  // The login's pods have an init container whose privileges the chart does not restrict.
  namespace: { name, podSecurity: "baseline" },
  movable: true,
  settings,
  example: { host: "auth.example.net", gateway: { name: "public", namespace: "envoy-gateway-system" } },
  check: ({ domain }, { host }) =>
    problemIf(!host && !domain, { ...missingHost("host"), hint: "or give the cluster a domain" }),
  values,
  // The stack file extends this list instead of replacing it, because it contains the job that closes registration.
  extendedLists: ["extraManifests"],
  objectsBefore: (facts, { database: wanted }) => [
    postgresCluster(facts, {
      ...wanted,
      name: database,
      namespace: name,
      owner: name,
      resources: { requests: { cpu: "100m", memory: "512Mi" }, limits: { memory: "1Gi" } },
    }),
  ],
  needs: (_, { gateway, database: { storageClass } }) => [
    { capability: "crd:postgresql.cnpg.io" },
    storageNeed(name, storageClass, "database.storageClass"),
    ...gatewayNeeds(name, gateway),
  ],
  provides: () => ["oidc"],
  remaining: [databaseClaimCheck(database)],
  workloads: () => deployments(name, "zitadel-login"),
  secrets: (facts, chosen) => [masterkey, adminPassword(facts, chosen)],
  // Jobs create the database and its schema before the servers start.
  timeoutSeconds: 1200,
});

const masterkey: ExpectedSecret = {
  configKey: "zitadelMasterkey",
  random: "hex32",
  description: "encryption key with 32 characters; it cannot be changed later",
  name: "zitadel-masterkey",
  namespace: name,
  keys: { masterkey: secretPlaceholder },
  encrypts: { data: "the secrets in ZITADEL's database", lengths: [32] },
};

const adminSecret = "zitadel-admin";

/**
 * Returns the Secret with the first user's password. Zitadel adds the organization's domain to that user's login name.
 */
function adminPassword({ name: cluster, domain }: ClusterFacts, { host }: Settings): ExpectedSecret {
  const loginName = `admin@${cluster}.${host ?? `auth.${domain}`}`;
  return {
    configKey: "zitadelAdminPassword",
    random: "password",
    description: `initial password of Zitadel's user ${loginName}, with upper-case and lower-case letters, digits and symbols`,
    name: adminSecret,
    namespace: name,
    keys: { password: secretPlaceholder },
  };
}

/**
 * Returns the image tag that overrides the chart's. A tag in the release's `imageTags` applies to any chart, and
 * Orrery's default tag only to charts whose Zitadel is known to be no newer. The server and the login must run the same
 * version, so if the stack file sets an image for either, neither gets this tag.
 */
function imageValues(tag: string, facts: ClusterFacts, overrides: Values = {}): Values {
  const isOwn = imagePaths.zitadel.some((path) =>
    ["repository", "tag"].some((part) => valueAt(overrides, [...path, part])),
  );
  const isRaised = hasChange(facts, "zitadelImage") && inRange(chartVersionOf(name, chart, facts), "9 - 10.5.0");
  const applies = !isOwn && (isRaised || facts.release.imageTags?.zitadel !== undefined);
  return applies ? { image: { tag } } : {};
}

function values(facts: ClusterFacts, { host, gateway, ...chosen }: Settings, overrides?: Values): Values {
  const { name: cluster, domain, addresses } = facts;
  const replicas = replicasOf(facts, chosen.replicas);
  const pdb = budgetValues(facts, replicas, { maxUnavailable: 1 });
  const spread = (component: string) => spreadOverNodes({ "app.kubernetes.io/name": component });
  const route = gateway
    ? { enabled: true, parentRefs: [parentOf(gateway)], hostnames: [host ?? `auth.${domain}`] }
    : { enabled: false };
  return {
    ...imageValues(imageParts(name, facts).tag, facts, overrides),
    replicaCount: replicas,
    pdb,
    resources: { requests: { cpu: "100m", memory: "256Mi" }, limits: { memory: "1Gi" } },
    topologySpreadConstraints: spread(name),
    podSecurityContext: { seccompProfile: { type: "RuntimeDefault" } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
    zitadel: {
      masterkeySecretName: masterkey.name,
      configmapConfig: {
        ExternalDomain: host ?? (domain ? `auth.${domain}` : undefined),
        // TLS ends at the gateway.
        ExternalPort: 443,
        ExternalSecure: true,
        TLS: { Enabled: false },
        Database: { Postgres: postgresAccess },
        // By default, anyone can create an account or an organization. Only a new instance reads these settings.
        DefaultInstance: {
          LoginPolicy: { AllowRegister: false },
          Restrictions: { DisallowPublicOrgRegistration: true },
        },
        FirstInstance: {
          Org: {
            Name: cluster,
            Human: { UserName: "admin", PasswordChangeRequired: true },
            Machine: { MachineKey: { ...noExpiry }, Pat: { ...noExpiry } },
            LoginClient: { Pat: { ...noExpiry } },
          },
        },
      },
    },
    env: [
      fromSecret("ZITADEL_DATABASE_POSTGRES_USER_PASSWORD", `${database}-app`),
      fromSecret("ZITADEL_DATABASE_POSTGRES_ADMIN_PASSWORD", `${database}-app`),
      fromSecret("ZITADEL_FIRSTINSTANCE_ORG_HUMAN_PASSWORD", adminSecret),
    ],
    extraManifests: closeRegistration(facts),
    // Mounts only the CA certificate: its private key is in the same Secret.
    extraVolumes: [
      {
        name: "database-authority",
        secret: { secretName: `${database}-ca`, items: [{ key: "ca.crt", path: "ca.crt" }] },
      },
    ],
    extraVolumeMounts: [{ name: "database-authority", mountPath: authority, readOnly: true }],
    // The database and its owner already exist, so the job only creates the schema. It can start before the database is
    // ready.
    initJob: { command: "zitadel", activeDeadlineSeconds: 900, resources: jobResources },
    setupJob: { activeDeadlineSeconds: 600, resources: jobResources },
    // Pin the tag of the kubectl image. By default it is the cluster's Kubernetes version, and the image is no longer
    // published.
    tools: { kubectl: { image: { tag: imageParts("zitadel-kubectl", facts).tag } } },
    login: {
      // The login has its own image, so the digest of the server does not apply to it.
      ...imageValues(imageVersion(name, facts), facts, overrides),
      replicaCount: replicas,
      pdb,
      resources: { requests: { cpu: "50m", memory: "128Mi" }, limits: { memory: "512Mi" } },
      topologySpreadConstraints: spread("zitadel-login"),
      // By default, the image listens only on IPv4, but probes and services use the pod's first address.
      ...(addresses.podSubnets[0]?.includes(":") ? { env: [{ name: "HOSTNAME", value: "::" }] } : {}),
      gateway: { httpRoute: route },
    },
    // This route also carries gRPC, because the service uses HTTP/2. The chart's GRPCRoute would match the same requests,
    // and a gateway may accept only one kind of route for a host name.
    gateway: { httpRoute: route },
  };
}

/**
 * Expiry date of the machine users' keys and tokens. With the chart's default, they expire at the end of 2028, and
 * nothing renews them. No login would work after that, and the set-up of a new instance would fail, because Zitadel
 * refuses a date in the past.
 */
const noExpiry = { ExpirationDate: "9999-12-31T23:59:59Z" };

const jobResources = { requests: { cpu: "100m", memory: "128Mi" }, limits: { memory: "512Mi" } };

const postgresAccess = {
  Host: `${database}-rw`,
  Port: 5432,
  Database: name,
  User: { Username: name, SSL: { Mode: "verify-full", RootCert: `${authority}/ca.crt` } },
  // The init job requires an admin user. The database's owner is enough, because the job creates nothing outside the
  // database.
  Admin: { Username: name, SSL: { Mode: "verify-full", RootCert: `${authority}/ca.crt` } },
};

function fromSecret(variable: string, secret: string): Values {
  return { name: variable, valueFrom: { secretKeyRef: { name: secret, key: "password" } } };
}
