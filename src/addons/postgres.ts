/**
 * PostgreSQL databases of add-ons, managed by the add-on cloudnative-pg.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.27.1: docs/src/applications.md, certificates.md (Secrets
 * `<cluster>-app` and `<cluster>-ca`), api/v1/cluster_types.go (`enablePDB`, `primaryUpdateMethod`).
 */
import type { ClusterFacts, KubernetesObject } from "./addon.ts";
import { canMoveReplicas, dataCopiesOf } from "./placement.ts";

interface Postgres {
  name: string;
  namespace: string;
  /** Name of the database, and of the user that owns it. */
  owner: string;
  /** Replicas, one of them the primary. @default 3, or the number of nodes that accept pods if there are fewer */
  instances?: number | undefined;
  storageGiB: number;
  storageClass?: string | undefined;
  resources: { requests: { cpu: string; memory: string }; limits: { memory: string } };
}

export function postgresCluster(facts: ClusterFacts, args: Postgres): KubernetesObject {
  const { name, namespace, owner, storageGiB, storageClass, resources } = args;
  const instances = dataCopiesOf(facts, args.instances);
  return {
    apiVersion: "postgresql.cnpg.io/v1",
    kind: "Cluster",
    metadata: { name, namespace },
    spec: {
      instances,
      // Restarts the replicas one at a time, and the primary last, after a switchover.
      primaryUpdateStrategy: "unsupervised",
      primaryUpdateMethod: "switchover",
      // For a single replica, the budget would prevent its node from being drained.
      enablePDB: canMoveReplicas(facts, instances),
      bootstrap: { initdb: { database: owner, owner } },
      storage: { size: `${storageGiB}Gi`, storageClass },
      resources,
      affinity: { enablePodAntiAffinity: true, topologyKey: "kubernetes.io/hostname" },
    },
  };
}
