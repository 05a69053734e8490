/** Why the program runs, which decides the guards that apply. A preview has the mode of the run that it previews. */
export type Mode =
  | { kind: "up" }
  /** The run is known to destroy the whole stack. */
  | { kind: "destroy" }
  /** Builds the state of what already runs. `controlPlane` is the address of a control plane node that answers. */
  | { kind: "import"; controlPlane?: string }
  | ({ kind: "recover" } & RecoveryRun)
  /**
   * Replaces a node in two runs. In the first, `emptiedNode` leaves its cluster and its VM loses its system disk.
   * The second creates the disk and the node again.
   */
  | { kind: "replace"; emptiedNode?: string };

/** Options of a run that `recover` starts. */
export interface RecoveryRun {
  /** Whether the run only installs the lost nodes, so that a snapshot of etcd can be restored. @default false */
  awaitsEtcd?: boolean;
  /** Time in ISO 8601 whose data lost items get. @default their latest backups */
  until?: string;
  /** Selects which cluster's backups lost items get, if two clusters have written backups. @default the run fails */
  line?: "earlier" | "later";
}

/** Returns whether the run repairs a cluster, and so does not wait for open decisions. */
export function isRepair({ kind }: Mode): boolean {
  return kind === "recover" || kind === "replace";
}

export function awaitsEtcd(mode: Mode): boolean {
  return mode.kind === "recover" && mode.awaitsEtcd === true;
}

export function emptiedNodeOf(mode: Mode): string | undefined {
  return mode.kind === "replace" ? mode.emptiedNode : undefined;
}
