/**
 * Evaluates the Ceph health in the status of a CephCluster. Only Rook's operator updates that status, so it goes stale
 * while the operator is stopped. Rook's guide stops the operator to purge OSDs, which is when the health changes.
 * Source: github.com/rook/rook, v1.19.10: pkg/operator/ceph/cluster/cephstatus.go.
 */
import { cli } from "../../../config/command-name.ts";
import { parseDuration } from "../../../config/units.ts";
import { isKeyTypeCheck } from "../../../model/ceph-key-checks.ts";
import type { Unmet } from "../../../util/wait.ts";
import type { CephCluster } from "../../clients/custom-objects.ts";
import { type Kubectl, listType } from "../../clients/kubectl.ts";

/** Time by which a report may be late, so that the operator can restart on another node. */
const graceMs = 300_000;

/**
 * Ceph's warnings about old key types. They are expected: Rook's chart gives the CSI drivers keys of the type `aes`,
 * because kernels before 7.0 know no other.
 */
export const keyTypeWarnings: readonly string[] = [
  "AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE",
  "AUTH_INSECURE_CLIENT_KEY_TYPE",
  "AUTH_INSECURE_KEYS_ALLOWED",
  "AUTH_INSECURE_KEYS_CREATABLE",
];

const outageWarnings = ["PG_AVAILABILITY", "OBJECT_UNFOUND", "POOL_FULL", "FS_DEGRADED", "MDS_READ_ONLY"];

export function isReportDisabled({ spec }: CephCluster): boolean {
  return spec?.healthCheck?.daemonHealth?.status?.disabled === true;
}

/** Returns whether Rook should have replaced its report by now. */
export function isReportOld(cluster: CephCluster, nowMs: number): boolean {
  const { interval = "60s" } = cluster.spec?.healthCheck?.daemonHealth?.status ?? {};
  const intervalMs = parseDuration(interval, "ms", ["ms", "s", "m", "h"]);
  return (
    isReportDisabled(cluster) || nowMs - Date.parse(cluster.status?.ceph?.lastChecked ?? "") > intervalMs + graceMs
  );
}

/**
 * Returns the codes of the errors that need an administrator, or the overall health if Ceph names none. A crashed
 * manager module is left out, because that error harms no data and does not end by itself.
 */
export function errorCodes({ status }: CephCluster): string[] {
  const { health = "no status", details = {} } = status?.ceph ?? {};
  if (/^HEALTH_(OK|WARN)$/.test(health)) return [];
  const codes = Object.keys(details).filter((code) => details[code]?.severity !== "HEALTH_WARN");
  return codes.length > 0 ? codes.filter((code) => code !== "MGR_MODULE_ERROR") : [health];
}

/** Like {@link errorCodes}, but only returns the errors that make it unsafe to stop a node. */
export function dataErrorCodes(cluster: CephCluster): string[] {
  return errorCodes(cluster).filter((code) => !isKeyTypeCheck(code));
}

/**
 * Returns the codes of the warnings with which reads or writes block or fail.
 * Source: github.com/ceph/ceph: doc/rados/operations/health-checks.rst, doc/cephfs/health-messages.rst.
 */
export function outageCodes({ status }: CephCluster): string[] {
  return Object.entries(status?.ceph?.details ?? {}).flatMap(([code, { message = "" }]) =>
    outageWarnings.includes(code) || (code === "OSDMAP_FLAGS" && /\bpause(rd|wr)\b/.test(message)) ? code : [],
  );
}

export function uncheckedReason({ metadata, status }: CephCluster): string {
  const since = status?.ceph?.lastChecked;
  return `Rook has not checked Ceph cluster ${metadata.namespace}/${metadata.name}${since ? ` since ${since}` : ""}`;
}

export function newReportHint(cluster: CephCluster): string {
  if (isReportDisabled(cluster)) return "set `healthCheck.daemonHealth.status.disabled` of the CephCluster to false";
  const scale = `${cli("kubectl")} scale deployment rook-ceph-operator --namespace ${cluster.metadata.namespace} --replicas=1`;
  return `cordon the nodes whose OSDs you have purged, start its operator with \`${scale}\`, and wait a minute`;
}

/** Returns a reason to wait for each CephCluster whose `lastChecked` is still the same as in `earlier`. */
export async function unchangedReports(kubectl: Kubectl, earlier: readonly CephCluster[]): Promise<Unmet[]> {
  const current = await listType<CephCluster>(kubectl, "cephclusters.ceph.rook.io");
  const reportOf = ({ metadata, status }: CephCluster): string =>
    [metadata.namespace, metadata.name, status?.ceph?.lastChecked].join();
  const known = earlier.map(reportOf);
  return current.filter((cluster) => known.includes(reportOf(cluster))).map(awaitedReport);
}

/** Describes the wait for Rook's next report. The advice is only shown if the wait fails, because waiting is normal. */
export function awaitedReport(cluster: CephCluster): Unmet {
  const reason = uncheckedReason(cluster);
  return { text: `${reason} (${newReportHint(cluster)})`, phase: reason, summary: reason };
}
