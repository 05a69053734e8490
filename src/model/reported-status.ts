/** Types of the fields that features add to `status --json`. They are in the core, because `orrery/automation` exports them. */

export interface BackupStatus {
  /** `s3://backups/etcd/luna/` */
  location: string;
  /** Name, time and age of the newest snapshot. @default there is none, or the store is not available */
  newest?: { name: string; time: string; ageSeconds: number };
  /** Why the cluster has no current backup. @default it has one */
  problem?: string;
}

export interface ItemStatus {
  kind: "volume" | "database" | "openbao" | "secret";
  namespace: string;
  name: string;
  backup: "found" | "none" | "unknown";
  /** Only with `found`. */
  newest?: { time: string; ageSeconds: number };
  /** Database or OpenBAO whose backups have the data of this volume. @default none */
  partOf?: string;
  /** True for a volume that needs no backup now. @default false */
  hasNoData?: true | undefined;
  /** @default none */
  problem?: string;
}

export interface DataGaps {
  /** IDs of the items that have no backups, and are not excluded. */
  missing: string[];
  /** Problems of the backups that the other items should have. */
  failing: string[];
}

export interface DataStatus {
  items: ItemStatus[];
  /** Missing and failing backups. @default the cluster has no bucket */
  gaps?: DataGaps;
  /** Why a restore would not bring back the current objects. @default it would */
  objectProblems?: string[];
  /** Why only the items of the setting `backup` are listed. @default all are */
  problem?: string;
}

export interface RecoveryStatus {
  state: "current" | "outdated" | "missing" | "unrelated" | "unknown";
  /** Location of the latest recovery file. @default there is none */
  location?: string;
  time?: string;
  /** Why the recovery file is not current, and what to do. @default it is current */
  problem?: { message: string; fix: string };
  /** Recovery files that the key of a single cluster can decrypt. @default none */
  exposures?: Exposure[];
}

export interface Exposure {
  message: string;
  fix: string;
  /** False if the bucket could not be read. */
  isKnown: boolean;
}

/** Why Cluster API is paused for a cluster. */
export type PauseCause = "reboot" | "restore" | "restored" | "management-restore" | "other";
