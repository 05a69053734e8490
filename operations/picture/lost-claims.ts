/**
 * Observes bound PVCs of which no copy is left. Kubernetes does not notice that: it keeps the PVC bound, also to a node that
 * was installed again with the same name, and only the pods fail.
 */
import { posix } from "node:path";
import { shortName } from "../../facts/node-names.ts";
import { ClusterTools, type RunningCluster } from "../clients/cluster-tools.ts";
import type { Kubectl } from "../clients/kubectl.ts";
import type { ClaimObject } from "../clients/objects.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { type Observation, observe } from "./observation.ts";
import { readClaimCopies } from "./volume-copies.ts";
import { listFolder } from "./volume-folders.ts";
import { readUserVolumes } from "./volume-mounts.ts";
import type { Copy } from "./volume-types.ts";

export interface LostClaim {
  claim: ClaimObject;
  /** The places of its lost copies. */
  nodes: string[];
  /** Whether all of them have left the cluster. Their disks can still exist. */
  hasLeft: boolean;
}

export interface LostClaims {
  lost: LostClaim[];
  /** All other PVCs. */
  others: ClaimObject[];
  /** Why ready nodes have not shown their folders, by their names. */
  unread: Map<string, string>;
}

const nodesAtOnce = 8;
const answerMs = 60_000;

/**
 * A copy is gone if its node shows that its folder is missing, or if that node is neither in Kubernetes nor in `cluster`.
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
  const isGone = (copy: Copy): boolean => {
    const missing = seen.get(copy.node);
    return hasLeft(copy) || (missing?.isKnown === true && missing.value.includes(copy.folder ?? ""));
  };
  const lost = suspects
    .filter(({ copies }) => copies.every(isGone))
    .map(({ claim, copies }) => ({
      claim,
      nodes: [...new Set(copies.map(({ node }) => node))].sort(),
      hasLeft: copies.every(hasLeft),
    }));
  return {
    lost,
    others: claims.filter((each) => !lost.some(({ claim }) => claim === each)),
    unread: new Map([...seen].flatMap(([node, missing]) => (missing.isKnown ? [] : [[node, missing.reason]]))),
  };
}

/** Returns false if its node does not answer. @throws Error if Kubernetes does not answer */
export async function isLostClaim(claim: ClaimObject, cluster: RunningCluster, kubectl: Kubectl): Promise<boolean> {
  const { lost } = await readLostClaims(cluster, kubectl);
  return lost.some((each) => each.claim.metadata.uid === claim.metadata.uid);
}

/** Returns the missing folders by node. */
async function readMissing(cluster: RunningCluster, copies: Copy[]): Promise<Map<string, Observation<string[]>>> {
  const byNode = Map.groupBy(copies, ({ node }) => node);
  const asked = cluster.nodes.filter(({ name }) => byNode.has(name));
  const seen = new Map<string, Observation<string[]>>();
  if (asked.length === 0) return seen;
  const queue = asked.values();
  const ask = async (talosctl: Talosctl): Promise<void> => {
    for (const node of queue) {
      const folders = byNode.get(node.name)?.flatMap(({ folder }) => folder ?? []) ?? [];
      seen.set(node.name, await observe(() => missingOn(node, folders, talosctl)));
    }
  };
  await new ClusterTools(cluster, AbortSignal.timeout(answerMs)).use(({ talosctl }) =>
    Promise.all(Array.from({ length: nodesAtOnce }, () => ask(talosctl))),
  );
  return seen;
}

async function missingOn(node: NodeAddress, folders: string[], talosctl: Talosctl): Promise<string[]> {
  const missing: string[] = [];
  for (const [parent, children] of Map.groupBy(folders, (folder) => posix.dirname(folder))) {
    const names = await listFolder(node, parent, talosctl);
    missing.push(...children.filter((folder) => !names.includes(posix.basename(folder))));
  }
  if (missing.length === 0) return [];
  // The disk of a volume that is not mounted can still have the files.
  const closed = (await readUserVolumes(node, talosctl)).filter(({ phase }) => phase !== "ready");
  return missing.filter((folder) => !closed.some(({ name }) => folder.startsWith(`/var/mnt/${name}/`)));
}
