/** Types for the backups of applications' data, which the program and the commands share. */

import type { KubernetesObject } from "../../../../model/facts.ts";
import type { Kubectl } from "../../../../operations/clients/kubectl.ts";
import type { ClaimObject } from "../../../../operations/clients/objects.ts";
import type { StoreAccess } from "../../../../operations/snapshots/store.ts";

/** Something whose data has backups. */
export interface BackupItem {
  kind: "volume" | "database" | "openbao" | "secret";
  namespace: string;
  name: string;
  /** Add-on that creates it. @default it belongs to the user */
  addon?: string;
  /** True if it may start without the data of its backups. @default false */
  startEmpty?: true;
  /** True for a volume whose files always change, so that its backups are never in doubt. @default false */
  isChanging?: true;
  /** True if the user has not asked for its backups, so `up` does not need the bucket for it. @default false */
  isOptional?: true;
}

export type Line = "earlier" | "later";

export interface DataContext {
  cluster: string;
  kubectl: Kubectl;
  access: StoreAccess;
  /** Encrypts Restic's repositories and the saved objects; secret. */
  password: string;
  /** Only open the backups from before the cluster got new keys; secret. @default none */
  earlierPasswords?: readonly string[];
  /** The plan of the add-ons, which tells the storage class of a new PVC. @default it is not known */
  addons?: readonly {
    name: string;
    namespace: { name: string };
    values: unknown;
    objects: readonly KubernetesObject[];
  }[];
  /** Cron expression with five fields, in UTC. */
  schedule: string;
  keepDays: number;
  keepAtLeast: number;
  /** True if databases use the Barman Cloud plugin. @default they use the Barman in their images */
  barmanPlugin?: true;
  /** Read it with `rcloneImageOf`. @default that of the oldest defaults */
  rcloneImage?: string;
  /** Time in ISO 8601 whose data a lost item gets. @default its latest backup */
  until?: string;
  /** Whose backups lost items get if two clusters have written them. @default such items are not restored */
  line?: Line;
  progress: (message: string) => void;
  /** Receives what the user must know after the run. @default `progress` */
  warn?: (message: string) => void;
}

export interface RollBackContext extends DataContext {
  /** Returns whether no copy of a PVC's volume is left. */
  isLost: (claim: ClaimObject) => Promise<boolean>;
}

/** A complete backup, or a time to which a database can be replayed. */
export interface RestorePoint {
  /** Folder in the bucket, without a slash at the end. */
  folder: string;
  id: string;
  /** ISO 8601. */
  time: string;
  /** True if the item has started empty although it had earlier backups. Such a backup is never "latest". @default false */
  isUnrelated?: true;
  /** Last WAL file of a point that moves with the WAL. @default the point is fixed */
  position?: string;
  /** True if it was taken after another incarnation had replaced its own; see `lines.ts`. @default false */
  isContested?: true;
  /** True if its job could not read all files. Such a backup is never "latest". @default false */
  isIncomplete?: true;
  /**
   * Set if its volume seems to have been emptied: `open` until the user decides, and `rejected` after a restore. Such a
   * backup is never "latest". @default it continues the backup before it, or the user has accepted it
   */
  doubt?: "open" | "rejected";
  /** The newest later backup with an open doubt. A restore must not choose between the two. @default none */
  rival?: { id: string; time: string };
}

/**
 * How one kind of item is backed up. A method reads the live object, so it works with every delivery.
 * Each step can be repeated after an interruption, and throws if a request fails.
 */
export interface BackupMethod {
  /** Schedules the backups, and saves the objects that a restore needs. Returns false if the item does not exist. */
  protect(item: BackupItem, context: DataContext): Promise<boolean>;
  /** Ends the scheduled backups, and keeps those in the bucket. */
  unprotect(item: BackupItem, context: DataContext): Promise<void>;
  /** Takes a backup, and waits for it. Returns `empty` if the item has no data, and so no new backup. */
  backUp(item: BackupItem, context: DataContext): Promise<"empty" | undefined>;
  /** Returns the backups in all folders of the item, oldest first. Needs no cluster. */
  list(item: BackupItem, context: DataContext): Promise<RestorePoint[]>;
  /** Keeps an item from starting empty if it has backups and does not exist. Needs no add-on. Returns whether it is held. */
  holdIfLost(item: BackupItem, context: DataContext): Promise<boolean>;
  /** Keeps an item from starting empty after `holdIfLost` has failed to read the bucket. Its next call decides again. */
  holdProvisionally(item: BackupItem, context: DataContext): Promise<unknown>;
  /** Restores a held item from its newest backup, and releases it. Leaves other items alone, and returns undefined. */
  recover(item: BackupItem, context: DataContext): Promise<RestorePoint | undefined>;
  /** Marks an existing object as restored if it equals its backup. @default its contents cannot be compared */
  acceptExisting?(item: BackupItem, context: DataContext): Promise<void>;
  /** Restores a backup beside the original, deletes this copy, and returns a description of its contents. */
  drill(item: BackupItem, point: RestorePoint, context: DataContext): Promise<string>;
  /** Replaces the item's data. Deletes nothing until the backup has been restored beside the original. */
  rollBack(item: BackupItem, point: RestorePoint, context: RollBackContext): Promise<void>;
}
