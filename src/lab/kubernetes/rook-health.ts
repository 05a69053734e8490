/**
 * The health of Ceph, as Rook copies it into the CephCluster once a minute. The lab has no placement groups: data is
 * degraded while an OSD is down and not yet out, or while a pool has fewer nodes than copies, and inactive
 * with fewer than half. A muted warning stays in the
 * details. Warnings and errors that a test has set stay too.
 * Source: github.com/rook/rook, v1.19.10: pkg/operator/ceph/cluster/cephstatus.go,
 * Documentation/Storage-Configuration/Advanced/cephx-key-rotation.md; github.com/ceph/ceph: doc/rados/operations/health-checks.rst.
 */
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import type { ClusterApi } from "./api.ts";

const checkMs = 60_000;

export interface Daemon {
  node?: string;
  isUp: boolean;
  /** Whether it has been down for so long that Ceph no longer waits for it. */
  isOut: boolean;
}

const messages: Record<string, string> = {
  AUTH_INSECURE_CLIENT_KEY_TYPE: "auth client entities with insecure key types",
  AUTH_INSECURE_KEYS_ALLOWED: "monitors allow insecure key types",
  AUTH_INSECURE_KEYS_CREATABLE: "monitors allow the creation of insecure key types",
  MON_DOWN: "monitors are down",
  OSD_DOWN: "OSDs are down",
  PG_AVAILABILITY: "placement groups are inactive",
  PG_DEGRADED: "data is degraded or undersized",
  POOL_NO_REDUNDANCY: "pools have no replicas configured",
  TOO_FEW_OSDS: "fewer OSDs than the default size of a pool",
};

export function reportHealth(api: ClusterApi, cluster: KubernetesObject, monitors: Daemon[], osds: Daemon[]): void {
  const { nowMs } = api.world.clock;
  const lastChecked = timestamp(nowMs - (nowMs % checkMs));
  const { health: before, details: earlier = {}, lastChecked: last } = cluster.status?.ceph ?? {};
  if (last === lastChecked) return;
  const ofTest = Object.entries<Yaml>(earlier).filter(([code, { message }]) => !message || message !== messages[code]);
  const own = warningsOf(api, cluster, monitors, osds).map((code) => [
    code,
    { message: messages[code], severity: "HEALTH_WARN" },
  ]);
  const details = Object.fromEntries([...own, ...ofTest]);
  const muted = cluster.spec.healthCheck?.muteHealthWarning ?? {};
  const warns = Object.keys(details).some((code) => muted[code]?.policy !== "mute");
  const health = before === "HEALTH_ERR" ? before : warns ? "HEALTH_WARN" : "HEALTH_OK";
  api.setStatus(cluster, { ceph: { health, details, lastChecked } });
}

function warningsOf(api: ClusterApi, { spec }: KubernetesObject, monitors: Daemon[], osds: Daemon[]): string[] {
  const { osd_pool_default_size = 3, mon_warn_on_pool_no_redundancy } = spec.cephConfig?.global ?? {};
  const defaultSize = Number(osd_pool_default_size);
  // The manager only creates its pool once there are enough OSDs.
  const sizes: number[] = [
    ...api.all("cephblockpools.ceph.rook.io").map((pool) => pool.spec?.replicated?.size ?? 1),
    ...(osds.length >= defaultSize ? [defaultSize] : []),
  ];
  const isDown = osds.some(({ isUp, isOut }) => !isUp && !isOut);
  const nodes = new Set(osds.flatMap(({ node, isUp }) => (isUp ? node : [])));
  const found: Record<string, boolean> = {
    MON_DOWN: monitors.some(({ isUp }) => !isUp),
    OSD_DOWN: isDown,
    PG_AVAILABILITY: nodes.size < Math.ceil(Math.max(...sizes) / 2),
    PG_DEGRADED: isDown || nodes.size < Math.max(...sizes),
    POOL_NO_REDUNDANCY: sizes.includes(1) && mon_warn_on_pool_no_redundancy !== "false",
    TOO_FEW_OSDS: osds.length < defaultSize,
  };
  return Object.keys(messages).filter((code) => found[code] ?? true);
}
