import { z } from "zod";
import { healthCheck } from "./health-check.ts";
import { hintedStack } from "./hint-context.ts";

export const rolloutSchema = z.strictObject({
  /**
   * Number of workers that change at the same time. @default a tenth of the workers, all on the same host or in the
   * same zone (bare-metal nodes need the label `topology.kubernetes.io/zone`), and at most half of a pool
   */
  workersAtOnce: z.number().int().min(1).optional(),
  /**
   * Nodes that are upgraded to a new release's Talos image first. The rest of the release waits until you remove this
   * setting: [upgrade.md](../upgrade.md#canary-nodes). Until then, the stack file must be valid for both releases, and other new
   * nodes get the previous one. @default none
   */
  canaries: z.array(z.string()).optional(),
  /**
   * Changes a node only while all others are ready, and removes a node only after its pods have moved. Set it to false
   * to repair a cluster with nodes that are not ready. etcd quorum is always required.
   * @default true
   */
  requireReady: z.boolean().default(true),
  /** Timeout for a node to become healthy again, for storage and `healthChecks` to recover, and for a CI job's health check, in seconds. @default 900 */
  healthTimeoutSeconds: z.number().int().min(30).max(86_400).default(900),
  /** Timeout for draining a node, in seconds. @default 300 */
  drainTimeoutSeconds: z.number().int().min(10).max(86_400).default(300),
  /**
   * PodDisruptionBudgets whose pods a drain deletes if it cannot evict them, as `<namespace>/<name>`; `*` matches any
   * text: [upgrade.md](../upgrade.md#disruption-budgets). @default none
   */
  overrideBudgets: z
    .array(
      z
        .string()
        .regex(/^[a-z0-9*-]+\/[\w.:*-]+$/, "<namespace>/<name> of a PodDisruptionBudget, such as shop/db or shop/*"),
    )
    .optional(),
  /**
   * Objects that must be healthy before a node reboots or loses its network:
   * `[{ resource: clusters.postgresql.cnpg.io, condition: Ready }]`.
   */
  healthChecks: z.array(healthCheck).default([]),
  /**
   * Before a node reboots, loses its network or is replaced, waits until Rook's Ceph clusters and Longhorn's volumes
   * have all their replicas.
   * @default true
   */
  storageChecks: z.boolean().default(true),
  /**
   * Volume drivers that you trust to keep their data when a node is removed or replaced, although Orrery cannot see
   * where that data is. Their volumes can also be left without a node that matches their affinity. `"*"` also allows
   * this while the volumes cannot be read: [volumes.md](../volumes.md#other-drivers). @default none
   */
  trustedVolumeDrivers: z
    .array(z.string().regex(/^(\*|[\w.-]+)$/, 'the name of a driver, such as csi.example.net, or "*"'))
    .optional(),
});

const { shape } = rolloutSchema;

/** Cluster API replaces one worker at a time and chooses it, so `workersAtOnce` and `canaries` do not apply. */
export const downstreamRolloutSchema = z.strictObject({
  /** Changes a control plane node, or reboots a node, only while the others are ready. @default the management cluster's */
  requireReady: shape.requireReady.unwrap().optional(),
  /** Timeout for a node to become healthy, in seconds. @default the management cluster's */
  healthTimeoutSeconds: shape.healthTimeoutSeconds.unwrap().optional(),
  /** Timeout for draining a node, in seconds. A replaced worker waits without a limit. @default the management cluster's */
  drainTimeoutSeconds: shape.drainTimeoutSeconds.unwrap().optional(),
  /** PodDisruptionBudgets whose pods a drain deletes if it cannot evict them. @default the management cluster's */
  overrideBudgets: shape.overrideBudgets,
  /** Objects in this cluster that must be healthy before `reboot` interrupts a node. @default none */
  healthChecks: shape.healthChecks.unwrap().optional(),
  /** Makes `reboot` wait until Ceph and Longhorn have all their replicas. @default the management cluster's */
  storageChecks: shape.storageChecks.unwrap().optional(),
  /** Drivers whose volumes survive when a machine is deleted. @default the management cluster's */
  trustedVolumeDrivers: shape.trustedVolumeDrivers,
});

export type Rollout = z.output<typeof rolloutSchema>;

/** The settings of a management cluster that decide how its downstream clusters change. */
export interface RolloutSource {
  rollout?: Partial<Rollout>;
  downstream?: { clusters: Record<string, { rollout?: Partial<Rollout> }> };
}

/**
 * Returns the `rollout` of a downstream cluster, which can be one that the stack file does not list. Each setting defaults
 * to that of the management cluster, unless it is about that cluster's own nodes or objects.
 */
export function downstreamRollout(management: RolloutSource | undefined, cluster: string): Rollout {
  const { workersAtOnce: _count, canaries: _nodes, healthChecks: _objects, ...inherited } = management?.rollout ?? {};
  return { ...rolloutSchema.parse({}), ...inherited, ...management?.downstream?.clusters[cluster]?.rollout };
}

/** Quotes a setting of `rollout` for a hint, with its path for the cluster that the hint is about. */
export function rolloutSetting(setting: string): string {
  const [, cluster] = hintedStack().split("/");
  const path = `${cluster ? `downstream.clusters.${cluster}.` : ""}rollout`;
  // A setting with a value is quoted apart from its path, because a pasted dotted key is invalid in a stack file.
  return setting.includes(": ") ? `\`${setting}\` under \`${path}\`` : `\`${path}.${setting}\``;
}
