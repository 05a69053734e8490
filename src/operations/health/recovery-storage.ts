/** Checks whether Ceph and Longhorn have as many copies of their data as the available nodes can hold. */
import { observe } from "../../model/observation.ts";
import { LastingError, type Unmet } from "../../util/wait.ts";
import type { CephCluster } from "../clients/custom-objects.ts";
import type { Kubectl } from "../clients/kubectl.ts";
import { describeFindings, type Shortage, shortageOf, unchangedNodes } from "../guards/storage-fit.ts";
import { awaitedReport, dataErrorCodes, isReportDisabled } from "../observed/storage/ceph-report.ts";
import { cephDriver } from "../observed/storage/volume-ceph.ts";
import { readVolumeCopies } from "../observed/storage/volume-copies.ts";
import { type LonghornVolume, longhornDriver } from "../observed/storage/volume-longhorn.ts";
import type { Holding } from "../observed/storage/volume-types.ts";

/** Warnings of Ceph about missing copies or daemons. Others, such as `RECENT_CRASH`, can last for weeks. */
const lostRedundancy = /^(OSD_(\w+_)?DOWN|MON_DOWN|PG_(AVAILABILITY|DEGRADED)|OBJECT_UNFOUND|FS_DEGRADED)$/;

type Short = Shortage & { holding: Holding };

/**
 * Stand-in result for a Longhorn volume whose replicas are all on offline nodes. It blocks no reboot, because the
 * volume stays faulted until one of those nodes returns, whatever the other nodes do.
 */
const away: Shortage = { places: [], blocksReboots: false, before: "", after: "" };

/** A wait that has ended because Ceph or Longhorn has not recovered. */
export class MissingCopiesError extends Error {}

export class StorageRecovery {
  private readonly offline: readonly string[];
  /** For each Ceph cluster, the first `lastChecked` that was seen after a node returned. Only later reports count. */
  private readonly firstChecked = new Map<string, string | undefined>();
  /** Whether there have been enough nodes for all replicas since a node returned, so that recovery only takes time. */
  private hasEnoughNodes = false;

  constructor(offline: readonly string[]) {
    this.offline = offline;
  }

  /** Must be called when an interrupted node has returned. */
  restart(): void {
    this.firstChecked.clear();
    this.hasEnoughNodes = false;
  }

  /** Returns the Ceph clusters and volumes that haven't recovered. @throws LastingError if too few nodes are left */
  async reasons(clusters: CephCluster[], volumes: LonghornVolume[], kubectl: Kubectl): Promise<Unmet[]> {
    const ceph = clusters.flatMap((cluster) => this.cephReasons(cluster));
    const hurt = volumes.filter(({ status }) => status?.robustness === "degraded" || status?.robustness === "faulted");
    const isCephHurt = ceph.some((reason) => typeof reason === "string");
    const shortages = isCephHurt || hurt.length > 0 ? await observe(() => this.shortages(kubectl)) : undefined;
    // If it is unknown whether there are enough nodes, assume so, and keep waiting for the recovery.
    const short = shortages?.isKnown ? shortages.value : [];
    const lasting = short.filter(
      ({ blocksReboots, holding }) => blocksReboots && (holding.driver !== cephDriver || isCephHurt),
    );
    if (lasting.length > 0)
      throw new LastingError(
        describeFindings(lasting.map((each) => ({ ...each, volumes: each.holding.volumes }))).join("; "),
      );
    return [...ceph, ...hurt.filter((volume) => !hasAllPossible(volume, short)).map(describeVolume)];
  }

  /**
   * Returns why a Ceph cluster has not recovered. Rook copies Ceph's health only once a minute, so the first report can
   * be from before the last node was interrupted, and a newer one is awaited.
   */
  private cephReasons(cluster: CephCluster): Unmet[] {
    const { metadata, spec, status } = cluster;
    if (!status?.ceph || spec?.external?.enable || isReportDisabled(cluster)) return [];
    const { health, lastChecked, details = {} } = status.ceph;
    const name = `Ceph cluster ${metadata.namespace}/${metadata.name}`;
    if (!this.firstChecked.has(name)) this.firstChecked.set(name, lastChecked);
    const codes = new Set([
      ...dataErrorCodes(cluster),
      ...Object.keys(details).filter((code) => lostRedundancy.test(code)),
    ]);
    if (codes.size > 0)
      return [`${name} has ${health} (${[...codes].map((code) => details[code]?.message ?? code).join(", ")})`];
    return this.firstChecked.get(name) === lastChecked ? [awaitedReport(cluster)] : [];
  }

  private async shortages(kubectl: Kubectl): Promise<Short[]> {
    if (this.hasEnoughNodes) return [];
    const seen = await readVolumeCopies(kubectl, this.offline);
    const nodes = unchangedNodes(seen.nodes, this.offline);
    const short = seen.holdings.flatMap((holding) => {
      const isAway = holding.copies.every(({ node }) => this.offline.includes(node));
      const shortage = isAway && holding.driver === longhornDriver ? away : shortageOf(holding, nodes);
      return shortage ? { ...shortage, holding } : [];
    });
    this.hasEnoughNodes = short.length === 0;
    return short;
  }
}

function hasAllPossible({ metadata }: LonghornVolume, short: Short[]): boolean {
  return short.some(
    ({ holding: { driver, spread, copies }, places }) =>
      driver === longhornDriver &&
      spread?.subject === metadata.name &&
      places.every((place) => copies.some(({ node, isUsable }) => node === place && isUsable)),
  );
}

function describeVolume({ metadata, status }: LonghornVolume): string {
  const { namespace, pvcName } = status?.kubernetesStatus ?? {};
  return `Longhorn volume ${pvcName ? `of ${namespace}/${pvcName}` : metadata.name} is ${status?.robustness}`;
}
