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
  /** Whether the run only installs the lost nodes, so that an etcd snapshot can be restored. @default false */
  awaitsEtcd?: boolean;
  /** Restores lost data as of this time, in ISO 8601. @default the latest backups */
  until?: string;
  /** Selects whose backups restore lost data, if two clusters have written backups. @default the run fails */
  line?: "earlier" | "later";
}

/**
 * Returns whether the run repairs a cluster. Unlike `up`, a repair isn't blocked by risks that the user has yet to fix
 * or accept in the stack file.
 */
export function isRepair({ kind }: Mode): boolean {
  return kind === "recover" || kind === "replace";
}

export function awaitsEtcd(mode: Mode): boolean {
  return mode.kind === "recover" && mode.awaitsEtcd === true;
}

export function emptiedNodeOf(mode: Mode): string | undefined {
  return mode.kind === "replace" ? mode.emptiedNode : undefined;
}
