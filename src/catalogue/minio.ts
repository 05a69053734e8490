import { z } from "zod";
import { defineAddon, type ExpectedSecret, keptAnnotations, secretPlaceholder, type Values } from "../addons/addon.ts";
import { missingHost, storageNeed } from "../addons/common-needs.ts";
import { canMoveReplicas, spreadOverNodes } from "../addons/placement.ts";
import { gatewayNeeds, gatewayReference, httpRoute } from "../addons/routes.ts";
import { type Problem, problemIf } from "../config/problems.ts";
import { dnsName } from "../config/values.ts";
import { imageParts } from "../model/defaults/images.ts";
import type { ClusterFacts } from "../model/facts.ts";
import { nodesForPods } from "../model/scheduling.ts";

const bucketName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/, "3 to 63 lower-case letters, digits, dashes and dots");

const settings = z.strictObject({
  /** Number of servers: 4 or more with distributed data, or 1. It cannot be changed later. @default 4 */
  servers: z.number().int().min(1).max(16).default(4),
  /** Volumes of each server; a single server has one. @default 1 */
  drivesPerServer: z.number().int().min(1).max(16).default(1),
  /** Size of each volume. @default 100 */
  driveGiB: z.number().int().min(1).default(100),
  /** Storage class of the volumes. @default the default class */
  storageClass: z.string().min(1).optional(),
  /** Buckets to create. A bucket that you remove from this list is kept. @default none */
  buckets: z
    .array(
      z.strictObject({
        /** Name of the bucket. */
        name: bucketName,
        /** Keeps old versions of objects. @default false */
        versioning: z.boolean().default(false),
      }),
    )
    .default([]),
  /** Gateway for the S3 API and the console over TLS. @default none: create your own route to the service minio */
  gateway: gatewayReference.optional(),
  /** Host name of the S3 API; the console has the prefix `console-`. @default s3.<domain of the cluster> */
  host: dnsName.optional(),
});
type Settings = z.output<typeof settings>;

const name = "minio";

export default defineAddon({
  description: "object storage with the S3 API; no longer maintained, use seaweedfs for new projects",
  tested: "pods",
  retired:
    "MinIO is archived and gets no security fixes, so its image lacks those for SN-2026-006 to 010; copy the buckets to the add-on seaweedfs",
  sources: [
    "https://github.com/minio/minio, RELEASE.2025-10-15T17-29-55Z: helm/minio: Chart.yaml (5.4.0), values.yaml, templates/",
    "https://github.com/minio/minio, README.md, February 2026: no longer maintained, images are published no longer",
    "https://github.com/pgsty/silo: the fork that publishes the images pgsty/minio and pgsty/mc",
    "https://github.com/pgsty/silo, RELEASE.2026-09-03T13-18-01Z: README.md, docs/security/advisories.md: releases after 2026-08-04, with the fixes, are only published as the renamed product pgsty/silo",
  ],
  // This is the last version of the chart that MinIO has published.
  chart: { repository: "https://charts.min.io", name: "minio", version: "5.4.0" },
  // The jobs that create buckets do not restrict their own privileges.
  namespace: { name, podSecurity: "baseline" },
  movable: true,
  settings,
  check,
  values,
  objects: ({ domain }, { gateway, host }) => {
    const hostname = host ?? `s3.${domain}`;
    if (!gateway) return [];
    // No timeout, because downloads can take any time.
    const common = { namespace: name, timeouts: { request: "0s" } };
    return [
      httpRoute({ ...common, name, hostname, port: 9000 }, gateway),
      httpRoute({ ...common, name: "minio-console", hostname: `console-${hostname}`, port: 9001 }, gateway),
    ];
  },
  needs: (_, { gateway, storageClass }) => [storageNeed(name, storageClass), ...gatewayNeeds(name, gateway)],
  provides: () => ["object-storage"],
  workloads: ({ mode }) => [{ kind: mode === "standalone" ? "Deployment" : "StatefulSet", name }],
  claimValues: ["persistence.size", "persistence.storageClass", "drivesPerNode"],
  fixedSettings: {
    servers: { value: ["replicas"], reason: "MinIO cannot read its data with another number of servers" },
  },
  secrets: () => [rootPassword],
  timeoutSeconds: 900,
});

const rootPassword: ExpectedSecret = {
  configKey: "minioRootPassword",
  random: "hex32",
  description: "password of MinIO's root user, 8 characters or more",
  name: "minio-root",
  namespace: name,
  keys: { rootUser: "root", rootPassword: secretPlaceholder },
};

function check({ domain }: ClusterFacts, { servers, drivesPerServer, gateway, host }: Settings): Problem[] {
  return [
    ...problemIf(servers === 1 && drivesPerServer > 1, {
      path: "drivesPerServer",
      value: drivesPerServer,
      message: "has no effect with one server, which has a single volume",
      allowed: "1",
      hint: "for more space, set driveGiB",
    }),
    ...problemIf(servers > 1 && servers < 4, {
      path: "servers",
      value: servers,
      message: "cannot store data redundantly",
      allowed: "1, or 4 to 16",
    }),
    ...problemIf(gateway && !host && !domain, missingHost("host")),
  ];
}

function values(
  facts: ClusterFacts,
  { servers, drivesPerServer, driveGiB, storageClass, buckets, gateway, host }: Settings,
): Values {
  const hostname = host ?? `s3.${facts.domain}`;
  const small = { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } };
  return {
    // The chart's own images are no longer public. These are builds of a community fork.
    image: imageParts("minio", facts),
    mcImage: imageParts("minio-client", facts),
    mode: servers === 1 ? "standalone" : "distributed",
    // Only one pod at a time can use the volume. By default, the next one starts first and waits for it.
    ...(servers === 1 ? { deploymentUpdate: { type: "Recreate" } } : {}),
    replicas: servers,
    drivesPerNode: drivesPerServer,
    persistence: {
      enabled: true,
      size: `${driveGiB}Gi`,
      storageClass,
      // Keep the PVC of a single server. It is part of the chart, which would delete it with another number of servers.
      ...(servers === 1 ? { annotations: keptAnnotations } : {}),
    },
    existingSecret: rootPassword.name,
    // The chart would create a user with a public default password.
    users: [],
    buckets: buckets.map((bucket) => ({ ...bucket, policy: "none", purge: false })),
    makeBucketJob: { resources: small },
    ...(gateway ? { environment: { MINIO_BROWSER_REDIRECT_URL: `https://console-${hostname}` } } : {}),
    resources: { requests: { cpu: "200m", memory: "1Gi" } },
    topologySpreadConstraints: spreadOverNodes({ app: name }),
    podDisruptionBudget: {
      enabled: canMoveReplicas(facts, servers),
      // Allows all servers of one node to be down. Servers with local volumes cannot move, and would otherwise block a
      // drain.
      maxUnavailable: Math.ceil(servers / Math.max(1, nodesForPods(facts))),
    },
    securityContext: {
      enabled: true,
      runAsNonRoot: true,
      seccompProfile: { type: "RuntimeDefault" },
    },
    containerSecurityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
  };
}
