import { z } from "zod";
import { defineAddon } from "../addons/addon.ts";
import { copyMethodCheck } from "../addons/backup-sources.ts";

const settings = z.strictObject({
  /** Replicas of the operator, one of them active. @default 1 */
  replicas: z.number().int().min(1).default(1),
});

/** The project's own releases do not support Kopia; the fork in `volsync-kopia` does. */
export default defineAddon({
  description: "volume backups and replication with Restic, Rclone, rsync or Syncthing",
  tested: "pods",
  sources: [
    "https://github.com/backube/volsync, v0.16.0: helm/volsync/values.yaml, templates/, README.md: needs the snapshot controller",
    "https://github.com/backube/volsync, v0.16.0: helm/volsync/Chart.yaml: every Kubernetes 1 from 1.20 on",
  ],
  chart: { repository: "https://backube.github.io/helm-charts", name: "volsync", version: "0.17.0" },
  // Movers run in the namespaces of the volumes.
  namespace: { name: "volsync-system", podSecurity: "restricted" },
  movable: true,
  settings,
  values: (_, { replicas }) => ({
    // Keeps the CRDs when the chart is uninstalled: deleting them would delete all backup settings.
    manageCRDs: true,
    replicaCount: replicas,
    resources: { requests: { cpu: "50m", memory: "64Mi" }, limits: { memory: "512Mi" } },
  }),
  needs: () => [{ capability: "crd:snapshot.storage.k8s.io" }],
  after: ["dns", "storage-class"],
  remaining: [copyMethodCheck],
  provides: () => ["crd:volsync.backube"],
  definitions: { "volsync.backube/v1alpha1": { namespaced: ["ReplicationDestination", "ReplicationSource"] } },
});
