import { z } from "zod";
import { defineAddon } from "../addons/addon.ts";
import { copyMethodCheck } from "../addons/backup-sources.ts";
import { objectName } from "../config/values.ts";

const namespace = "volsync-system";

const settings = z.strictObject({
  /** Replicas of the operator, one of them active. @default 1 */
  replicas: z.number().int().min(1).default(1),
  /** Maintenance of repositories, which grow indefinitely without it. @default none */
  maintenance: z
    .array(
      z.strictObject({
        /** Secret in the namespace volsync-system with the location and password of the repository, as for backups. */
        repository: objectName,
        /** Cron schedule in UTC. @default 0 2 * * * */
        schedule: z
          .string()
          .regex(/^\S+( \S+){4}$/, 'five fields such as "0 2 * * *"')
          .default("0 2 * * *"),
      }),
    )
    .default([]),
});

/**
 * A fork of VolSync with support for Kopia, which the project's own releases lack. It has the same CRDs and all
 * other movers, so a cluster can only use one of the two.
 */
export default defineAddon({
  description: "volume backups and replication with Kopia and all methods of volsync",
  tested: "process",
  retired: "this fork of VolSync is no longer developed; use the add-on volsync with Restic for new backups",
  sources: [
    "https://github.com/perfectra1n/volsync, 75f02f1 (chart 0.18.5): helm/volsync/Chart.yaml, values.yaml, templates/; README.md: chart repository",
    "https://github.com/perfectra1n/volsync, v0.17.11: api/v1alpha1/kopiamaintenance_types.go, docs/usage/kopia/, .github/workflows/docker-build-push.yml: tags of images",
  ],
  chart: { repository: "https://perfectra1n.github.io/volsync/charts", name: "volsync", version: "0.18.5" },
  // Maintenance jobs run here; movers run in the namespaces of the volumes.
  namespace: { name: namespace, podSecurity: "restricted" },
  movable: true,
  settings,
  values: (_, { replicas }) => ({
    // Keeps the CRDs when the chart is uninstalled: deleting them would delete all backup settings.
    manageCRDs: true,
    replicaCount: replicas,
    resources: { requests: { cpu: "50m", memory: "64Mi" }, limits: { memory: "1Gi" } },
  }),
  objects: (_, { maintenance }) =>
    maintenance.map(({ repository, schedule }) => ({
      apiVersion: "volsync.backube/v1alpha1",
      kind: "KopiaMaintenance",
      metadata: { name: repository, namespace },
      spec: {
        repository: { repository },
        trigger: { schedule },
        // The namespace requires a seccomp profile.
        podSecurityContext: {
          runAsNonRoot: true,
          runAsUser: 1000,
          fsGroup: 1000,
          seccompProfile: { type: "RuntimeDefault" },
        },
      },
    })),
  needs: () => [{ capability: "crd:snapshot.storage.k8s.io" }],
  after: ["dns", "storage-class"],
  remaining: [copyMethodCheck],
  provides: () => ["crd:volsync.backube"],
  definitions: {
    "volsync.backube/v1alpha1": { namespaced: ["KopiaMaintenance", "ReplicationDestination", "ReplicationSource"] },
  },
});
