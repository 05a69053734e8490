/** Sizes and alarms of etcd. Seen with Talos v1.14.1: an alarm outlasts a defragmentation, a reboot and its member. */
import type { EtcdCluster, EtcdMember, TalosPart } from "./state.ts";

export function sizesOf(cluster: EtcdCluster, member?: EtcdMember): { sizeBytes: number; usedBytes: number } {
  const { usedBytes = 9_500_000 } = cluster;
  return { usedBytes, sizeBytes: Math.max(usedBytes, member?.sizeBytes ?? 25_000_000) };
}

/** Returns the alarms. Kubernetes writes all the time, so a running member at its quota raises NOSPACE immediately. */
export function alarmsOf({ machines }: TalosPart, cluster: EtcdCluster): NonNullable<EtcdCluster["alarms"]> {
  const full = cluster.members.find((member) => {
    const { phase, etcdQuota = 2 ** 31 } = machines[member.machine] ?? {};
    return phase === "running" && etcdQuota > 0 && sizesOf(cluster, member).sizeBytes >= etcdQuota;
  });
  if (full && !cluster.alarms?.some(({ type }) => type === "NOSPACE")) {
    cluster.alarms = [...(cluster.alarms ?? []), { type: "NOSPACE", member: full.id }];
  }
  return cluster.alarms ?? [];
}

/** Returns the error of etcd for a write. A full etcd still deletes. */
export function writeError(part: TalosPart, cluster: EtcdCluster, isDeletion: boolean): string | undefined {
  const alarms = alarmsOf(part, cluster);
  if (alarms.some(({ type }) => type === "CORRUPT")) return "etcdserver: corrupt cluster";
  return alarms.length > 0 && !isDeletion ? "etcdserver: mvcc: database space exceeded" : undefined;
}
