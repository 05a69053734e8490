/** The output `backups` of a cluster, from which the program and the commands make their context. */
import { sha256 } from "../../../machines/tools/checksums.ts";
import type { BackupItem, DataContext } from "./types.ts";

export interface DataBackups extends Pick<DataContext, "schedule" | "keepDays" | "keepAtLeast"> {
  items: BackupItem[];
  /** Age of an item's newest backup that causes a warning. */
  maxAgeHours: number;
}

/** Returns the backups that the last successful `up` has planned; undefined if only etcd can have backups. */
export function backupsIn(outputs: Readonly<Record<string, unknown>> = {}): DataBackups | undefined {
  return outputs.backups as DataBackups | undefined;
}

/** Returns the password of the data's backups. Namespaces of applications get it, so it must not open snapshots of etcd. */
export function dataPassword(snapshotPassword: string): string {
  return snapshotPassword && sha256(`data ${snapshotPassword}`);
}

/** Returns a text that identifies an item: `volume photos/library`. */
export function itemId({ kind, namespace, name }: BackupItem): string {
  return `${kind} ${namespace}/${name}`;
}
