/**
 * Parses the output of `talosctl etcd status`. Every member reports the alarms of the whole cluster.
 * Source: github.com/etcd-io/etcd, v3.7.1: server/etcdserver/api/v3rpc/maintenance.go (`Status`).
 */
import { orrery } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";

export interface EtcdAlarm {
  /** `NOSPACE` or `CORRUPT`. With either one, etcd keeps its quorum, but refuses writes. */
  type: string;
  /** ID as in `etcd members`. @default etcd cannot tell which member is affected */
  member?: string;
}

export interface EtcdStatus {
  id: string;
  /** Whether it is a voting member that has a leader, with or without an alarm. */
  votes: boolean;
  isLeader: boolean;
  /** A learner does not count for the quorum, and answers no request other than `etcd status`. */
  isLearner: boolean;
  /** Size of the database file, which counts for the quota. `talosctl` rounds sizes to two or three digits. */
  sizeBytes: number;
  /** The part of the file that a defragmentation keeps. */
  usedBytes: number;
  alarms: EtcdAlarm[];
}

const units = ["B", "kB", "MB", "GB", "TB"];

/** @param row cells by their headings */
export function etcdStatusIn(row: Record<string, string>): EtcdStatus {
  const { MEMBER: id = "", LEADER: leader = "", ERRORS: errors = "" } = row;
  // The member ID is optional in this pattern, because Protobuf omits the ID 0. It also varies the number of spaces.
  const alarm = /(?:memberID:\s*(\d+)\s+)?alarm:\s*(\w+)/g;
  const hasOtherError = /\w/.test(errors.replace(alarm, ""));
  return {
    id,
    votes: /[1-9a-f]/.test(leader) && row.LEARNER !== "true" && !hasOtherError,
    isLeader: id === leader,
    isLearner: row.LEARNER === "true",
    sizeBytes: bytesIn(row["DB SIZE"]),
    usedBytes: bytesIn(row["IN USE"]),
    alarms: [...errors.matchAll(alarm)].map(([, member = "0", type = ""]) =>
      member === "0" ? { type } : { type, member: BigInt(member).toString(16).padStart(16, "0") },
    ),
  };
}

export function isHealthyMember(status: EtcdStatus | undefined): boolean {
  return status?.votes === true && status.alarms.length === 0;
}

type Reports = readonly ({ alarms?: EtcdAlarm[] } | undefined)[];

/** Returns the types of the alarms that any of the members reports. */
export function alarmTypes(members: Reports): string[] {
  return [...new Set(members.flatMap((member) => member?.alarms ?? []).map(({ type }) => type))].sort();
}

/** Names the alarms without further requests; undefined if there is none. */
export function alarmReason(members: Reports): string | undefined {
  const types = alarmTypes(members).join(" and ");
  return types
    ? `etcd has the alarm ${types}, and \`${orrery(`status ${hintedStack()}`)}\` names the repair`
    : undefined;
}

/** Formats a size like `talosctl`: `2.1 GB`. */
export function sizeText(bytes: number): string {
  const power = units.findLastIndex((_, index) => index === 0 || bytes >= 1000 ** index);
  const value = bytes / 1000 ** power;
  return `${value.toFixed(value < 10 ? 1 : 0)} ${units[power]}`;
}

function bytesIn(cell = ""): number {
  const [value, unit = "B"] = cell.split(" ");
  return Math.round(Number(value) * 1000 ** units.indexOf(unit));
}
