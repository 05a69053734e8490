/**
 * Observes bound PVCs of which no copy is left. Kubernetes does not notice that: it keeps the PVC bound, also to a node that
 * was installed again with the same name, and only the pods fail.
 */

import { posix } from "node:path";
import { shortName } from "../../../../model/node-names.ts";
import { type Observation, observe } from "../../../../model/observation.ts";
import { mapConcurrently } from "../../../../model/worker-pool.ts";
import type { RunningCluster } from "../../../../operations/clients/cluster-description.ts";
import type { Kubectl } from "../../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../../operations/clients/live-cluster.ts";
import type { ClaimObject } from "../../../../operations/clients/objects.ts";
import type { NodeAddress, Talosctl } from "../../../../operations/clients/talosctl.ts";
import { readClaimCopies } from "../../../../operations/observed/storage/volume-copies.ts";
import { readUnmounted } from "../../../../operations/observed/storage/volume-mounts.ts";
import type { Copy } from "../../../../operations/observed/storage/volume-types.ts";
import { listFolder } from "../volume-folders.ts";
import { type Mark, markOf } from "./erased-marks.ts";

interface LostClaim {
  claim: ClaimObject;
  /** The places of its lost copies. */
  nodes: string[];
  /** Whether all of them have left the cluster. Their disks can still exist. */
  hasLeft: boolean;
  /** Its annotation, if only that shows the loss, so that a user can accept the volume as it is. @default none */
  mark?: Mark;
  /** Whether pods can still mount it, and find it empty. @default false */
  isMountable?: boolean;
}

/** A PVC without a copy that pods can use, whose files can be on a disk that is not mounted. */
interface UnmountedClaim {
  claim: ClaimObject;
  /** Such as `/var/mnt/bulk on lunawk01`. */
  places: string[];
}

/** Folders that a node does not show. */
interface Missing {
  gone: string[];
  /** Mount points by folder. */
  unmounted: Map<string, string>;
}

export interface LostClaims {
  lost: LostClaim[];
  unmounted: UnmountedClaim[];
  /** All PVCs that are not lost. */
  others: ClaimObject[];
  /** Why ready nodes have not shown their folders, by their names. */
  unread: Map<string, string>;
}

export const unmountedGuide = "docs/volumes.md#a-user-volume-is-not-mounted";

const nodesAtOnce = 8;
const answerSeconds = 60;

/**
 * A copy is gone if its node shows that its folder is missing on a mounted disk, or if that node is neither in Kubernetes nor in `cluster`.
 * A PVC is also lost if Orrery has recorded that it replaced its disk.
 * @throws Error if Kubernetes does not answer
 */
export async function readLostClaims(cluster: RunningCluster, kubectl: Kubectl): Promise<LostClaims> {
  const { claims, located, nodes } = await readClaimCopies(kubectl);
  const known = new Set([...nodes, ...cluster.nodes, ...(cluster.offline ?? [])].map(({ name }) => shortName(name)));
  const hasLeft = ({ node }: Copy): boolean => !known.has(shortName(node));
  const isReady = (name: string): boolean => nodes.some((node) => node.name === name && node.isReady);
  const suspects = located.filter(({ copies }) =>
    copies.every((copy) => hasLeft(copy) || (copy.folder !== undefined && isReady(copy.node))),
  );
  const seen = await readMissing(
    cluster,
    suspects.flatMap(({ copies }) => copies),
  );
  const missingAt = ({ node }: Copy): Missing | undefined => {
    const missing = seen.get(node);
    return missing?.isKnown ? missing.value : undefined;
  };
  const isGone = (copy: Copy): boolean => hasLeft(copy) || missingAt(copy)?.gone.includes(copy.folder ?? "") === true;
  const pointOf = (copy: Copy): string | undefined => missingAt(copy)?.unmounted.get(copy.folder ?? "");
  const unmounted = suspects.flatMap(({ claim, copies }) => {
    const left = copies.filter((copy) => !isGone(copy));
    const places = left.map((copy) => `${pointOf(copy)} on ${copy.node}`).sort();
    return left.length > 0 && left.every(pointOf) ? { claim, places } : [];
  });
  const lost: LostClaim[] = suspects
    .filter(({ copies }) => copies.every(isGone))
    .map(({ claim, copies }) => ({
      claim,
      nodes: [...new Set(copies.map(({ node }) => node))].sort(),
      hasLeft: copies.every(hasLeft),
    }));
  for (const { claim, copies } of located) {
    const mark = markOf(claim);
    if (!mark || [...lost, ...unmounted].some((each) => each.claim === claim)) continue;
    const isMountable = copies.every(({ path }) => path !== undefined);
    lost.push({ claim, nodes: copies.map(({ node }) => node), hasLeft: false, mark, isMountable });
  }
  return {
    lost,
    unmounted,
    others: claims.filter((each) => !lost.some(({ claim }) => claim === each)),
    unread: new Map([...seen].flatMap(([node, missing]) => (missing.isKnown ? [] : [[node, missing.reason]]))),
  };
}

export function describeUnmounted({ places }: UnmountedClaim): string {
  return `nothing is mounted at ${places.join(" and ")}, so its files can still be on a disk`;
}

/**
 * Decides whether a restore replaces a PVC. Returns false if its node does not answer, or if it can be filled in place.
 * @throws Error if Kubernetes does not answer, or if its disk is not mounted, because no restore could write to it
 */
export async function isLostClaim(claim: ClaimObject, cluster: RunningCluster, kubectl: Kubectl): Promise<boolean> {
  const { lost, unmounted } = await readLostClaims(cluster, kubectl);
  const isIt = (each: { claim: ClaimObject }): boolean => each.claim.metadata.uid === claim.metadata.uid;
  const hidden = unmounted.find(isIt);
  if (!hidden) return lost.some((each) => isIt(each) && !each.isMountable);
  const { namespace, name } = claim.metadata;
  throw new Error(`cannot restore PVC ${namespace}/${name}: ${describeUnmounted(hidden)}; see ${unmountedGuide}`);
}

/** Returns the missing folders by node. */
async function readMissing(cluster: RunningCluster, copies: Copy[]): Promise<Map<string, Observation<Missing>>> {
  const byNode = Map.groupBy(copies, ({ node }) => node);
  const asked = cluster.nodes.filter(({ name }) => byNode.has(name));
  const seen = new Map<string, Observation<Missing>>();
  if (asked.length === 0) return seen;
  const { talosctl } = await new LiveCluster(cluster, { seconds: answerSeconds }).connect();
  await mapConcurrently(asked, nodesAtOnce, async (node) => {
    const folders = byNode.get(node.name)?.flatMap(({ folder }) => folder ?? []) ?? [];
    seen.set(node.name, await observe(() => missingOn(node, folders, talosctl)));
  });
  return seen;
}

async function missingOn(node: NodeAddress, folders: string[], talosctl: Talosctl): Promise<Missing> {
  const unlisted = await unlistedOn(node, folders, talosctl);
  if (unlisted.length === 0) return { gone: [], unmounted: new Map() };
  const unmounted = await readUnmounted(node, unlisted, talosctl);
  // Talos can have mounted a volume since the first listing.
  const others = unlisted.filter((folder) => !unmounted.has(folder));
  return { gone: await unlistedOn(node, others, talosctl), unmounted };
}

async function unlistedOn(node: NodeAddress, folders: string[], talosctl: Talosctl): Promise<string[]> {
  const missing: string[] = [];
  for (const [parent, children] of Map.groupBy(folders, (folder) => posix.dirname(folder))) {
    const names = await listFolder(node, parent, talosctl);
    missing.push(...children.filter((folder) => !names.includes(posix.basename(folder))));
  }
  return missing;
}
