/** Types that describe on which nodes a storage system, such as Longhorn or Ceph, keeps the copies of its data. */
import type { CephCluster } from "../../clients/custom-objects.ts";

export interface Copy {
  node: string;
  /** Folder on the node. @default unknown */
  path?: string;
  /** Folder whose absence on the node proves that this copy is gone. @default nothing proves that */
  folder?: string;
  /** True if it has a whole block device instead of a folder. @default false */
  isDevice?: boolean;
  /** Whether it is complete and can be read now. */
  isUsable: boolean;
}

/**
 * A unit of data with copies on nodes: a volume, a pool, or data that a storage system needs, such as Ceph's monitors.
 */
export interface Holding {
  driver: string;
  /** Volumes that depend on it, by their {@link UsedVolume.label}. */
  volumes: string[];
  copies: Copy[];
  /** Returns the harm of losing some of the copies; undefined if the others are enough. */
  harmOf: (lost: Copy[]) => Harm | undefined;
  /** The Ceph cluster on whose report {@link harmOf} rests. @default it only rests on the copies */
  reportedBy?: CephCluster;
  /** How the storage system distributes the copies. @default the data stays on its node */
  spread?: Spread;
}

/** A toleration of a pod. Without a key, it matches all taints. */
export interface Toleration {
  key?: string;
}

/** How a storage distributes copies over nodes. */
export interface Spread {
  /** For messages: `Longhorn`, and its word for the copies: `replicas`. */
  storage: string;
  unit: string;
  /** Identifies the data within its storage. */
  subject: string;
  /** Number of copies, each on another node. */
  wanted: number;
  /** Number of copies below which no node can reboot. */
  least: number;
  /** Whether the nodes must also be in different zones. @default false */
  byZone?: boolean;
  /** Nodes that can get a new copy. @default all */
  nodes?: string[];
  /** Tolerations of the storage's pods. */
  tolerations: Toleration[];
  /** Name of the setting that lowers the number of copies, for hints. @default hints don't suggest that */
  lowering?: string;
}

export interface Harm {
  /** Describes the data at risk, and is followed by the volumes' names: `the only copy of the volumes of`. */
  what: string;
  hint: string;
}

/** A PersistentVolume whose data a user still needs. */
export interface UsedVolume {
  /** Its claim as `<namespace>/<name>`, or its own name if it has none. */
  label: string;
  /** Name of the CSI driver, or of the field with the volume's source: `nfs`. */
  driver: string;
  /** Name of the volume in its storage. */
  handle: string;
  attributes: Record<string, string>;
}

export interface VolumeCopies {
  holdings: Holding[];
  /** Volumes whose location is unknown, so that their data can be on any node. */
  unlocated: UsedVolume[];
}

export interface StorageNode {
  name: string;
  labels: Record<string, string>;
  /** Its own addresses, and the ranges of its pods. */
  addresses: string[];
  isReady: boolean;
  /** Time of its last report. @default unknown */
  heartbeat?: string;
  /** @default unknown */
  createdAt?: string;
  /** Keys of the taints that keep pods away, except those that Kubernetes sets for the state of the node. */
  taints: string[];
  /** @default none */
  zone?: string;
}

interface Condition {
  type: string;
  status: string;
  lastHeartbeatTime?: string;
}

export interface Conditions {
  conditions?: Condition[] | null;
}

export function readyCondition(status: Conditions | undefined): Condition | undefined {
  return status?.conditions?.find(({ type }) => type === "Ready");
}

export function isReady(status: Conditions | undefined): boolean {
  return readyCondition(status)?.status === "True";
}

/** Ends a hint that has first offered a way to keep the data. */
export const lastResort = "as a last resort, back up the data, then delete these claims";

export const onlyCopy: Harm = {
  what: "the only copy of the volumes of",
  hint: `keep the node, or copy the data to a PVC on another node; ${lastResort}`,
};
