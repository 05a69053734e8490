/** A scheduled event in virtual time. It also occurs if the lab was closed in the meantime. */
interface PendingEvent {
  atMs: number;
  /** Type of the event, which determines its handler: `machine.installed`. */
  kind: string;
  subject: string;
}

/**
 * State of the lab, as plain JSON. Each folder of the lab adds its part to this interface with module augmentation, and
 * is the only one that changes it.
 */
// biome-ignore lint/suspicious/noEmptyInterface: an interface, because only interfaces can be augmented
export interface WorldParts {}

export interface WorldState {
  version: 1;
  /** Virtual time since the start of the world, in milliseconds. */
  nowMs: number;
  events: PendingEvent[];
  /** Number of calls by `<provider>.<operation>` and `<provider>.<operation>:<token>`. */
  counters: Record<string, number>;
  /** Events in order. Tests use them to verify that etcd always had a quorum. */
  records: WorldRecord[];
  parts: Partial<WorldParts>;
}

export interface WorldRecord {
  atMs: number;
  /** `vm.start`, `etcd.quorum`, `node.reboot`, ... */
  kind: string;
  subject: string;
  /** Additional data without secrets. */
  details?: Record<string, unknown>;
}
