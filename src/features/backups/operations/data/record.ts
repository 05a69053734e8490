/** The output `backups` of a cluster, from which the program and the commands make their context. */

import { orrery } from "../../../../config/command-name.ts";
import { oldestDefaults } from "../../../../config/defaults.ts";
import { requireCredential } from "../../../../model/credentials.ts";
import type { DefaultsFacts } from "../../../../model/defaults/defaults.ts";
import { imageOf } from "../../../../model/defaults/images.ts";
import type { StoreAccess } from "../../../../operations/snapshots/store.ts";
import { sha256 } from "../../../../util/checksums.ts";
import type { BackupItem, DataContext } from "./types.ts";

export interface DataBackups
  extends Pick<DataContext, "schedule" | "keepDays" | "keepAtLeast" | "barmanPlugin" | "rcloneImage"> {
  items: BackupItem[];
  /** Age of an item's newest backup that causes a warning. */
  maxAgeHours: number;
  /** Own key of a downstream cluster. @default it gets that of its management cluster */
  accessKeyId?: string;
}

export function rcloneImageOf({ rcloneImage }: Pick<DataContext, "rcloneImage">): string {
  return rcloneImage ?? imageOf("rclone", { release: { defaults: oldestDefaults } });
}

/** The image of the oldest defaults is left out, because an update of Orrery must not change a stack. */
export function withRcloneImage({ rcloneImage: _, ...backups }: DataBackups, facts: DefaultsFacts): DataBackups {
  const rcloneImage = imageOf("rclone", facts);
  return rcloneImage === rcloneImageOf({}) ? backups : { ...backups, rcloneImage };
}

/**
 * Returns the backups that the last successful `up` has planned; undefined if only etcd can have backups.
 * @param downstream name of a downstream cluster. @default the cluster of the stack
 */
export function backupsIn(
  outputs: Readonly<Record<string, unknown>> = {},
  downstream?: string,
): DataBackups | undefined {
  const { backups: byName = {} } = (outputs.downstream ?? {}) as { backups?: Record<string, DataBackups> };
  if (downstream === undefined) return outputs.backups as DataBackups | undefined;
  return Object.hasOwn(byName, downstream) ? byName[downstream] : undefined;
}

/**
 * Returns the access that a cluster's namespaces get.
 * @param access of the stack's cluster
 * @param secret of the own key of a downstream cluster
 * @throws Error if that secret is missing, because the cluster must not get the wider key instead
 */
export function dataAccess(access: StoreAccess, { accessKeyId }: DataBackups, secret: unknown): StoreAccess {
  if (accessKeyId === undefined) return access;
  return {
    ...access,
    accessKeyId,
    secretAccessKey: requireCredential(secret, `secret of the access key ${accessKeyId}`),
  };
}

/** Returns the name of a cluster's folder below `data`. No kind of item is called "downstream". */
export function dataOwner(cluster: string, downstream?: string): string {
  return downstream === undefined ? cluster : `${cluster}/downstream/${downstream}`;
}

export function isDownstreamOwner(owner: string): boolean {
  return owner.includes("/downstream/");
}

/**
 * Returns the password of the data's backups. Namespaces of applications get it, so it must not open snapshots of etcd.
 * That of a downstream cluster follows from its management cluster's, so the recovery file has it before the first backup.
 */
export function dataPassword(snapshotPassword: string, downstream?: string): string {
  const purpose = downstream === undefined ? "data" : `downstream ${downstream}`;
  return snapshotPassword && sha256(`${purpose} ${snapshotPassword}`);
}

/** Returns the passwords of a context. @param earlier values of `snapshotPassword` */
export function dataPasswords(
  snapshotPassword: string,
  earlier: readonly string[],
  downstream?: string,
): Pick<DataContext, "password" | "earlierPasswords"> {
  return {
    password: dataPassword(snapshotPassword, downstream),
    earlierPasswords: earlier.map((each) => dataPassword(each, downstream)),
  };
}

/** Returns a text that identifies an item: `volume photos/library`. */
export function itemId({ kind, namespace, name }: BackupItem): string {
  return `${kind} ${namespace}/${name}`;
}

/** Returns whether the backups of an item contain a PVC or a database. */
export function isPlaceOf(place: BackupItem, item: BackupItem): boolean {
  if (item.kind !== "openbao") return itemId(item) === itemId(place);
  return item.namespace === place.namespace && place.name.startsWith(`data-${item.name}-`);
}

/** @param cluster its name in commands */
export function commandToRestore(cluster: string, item: BackupItem, at: string): string {
  return orrery(`restore ${cluster} ${item.kind === "openbao" ? "--openbao" : `--${itemId(item)}`} --at ${at}`);
}

/** Returns the warning of an `up` that has restored an item. */
export function restoreNotice(item: BackupItem, time: string): string {
  return itemId(item) + restoreNoticeEnd(time);
}

/** Recognizes a {@link restoreNotice} among the warnings of a result, which are texts. */
export function isRestoreNotice(warning: string, time: string): boolean {
  return warning.endsWith(restoreNoticeEnd(time));
}

function restoreNoticeEnd(time: string): string {
  return ` was restored from its backup of ${time}`;
}
