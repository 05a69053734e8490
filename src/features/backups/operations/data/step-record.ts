/** The state's record of a step that holds, restores or schedules backups. */
import { valueAt } from "../../../../config/schema-tree.ts";
import type { Deployed } from "../../../../model/facts.ts";
import { itemId } from "./record.ts";
import type { BackupItem } from "./types.ts";

/** Environment of the step's command. The step runs again if one of the values changes. */
export interface StepEnvironment {
  /** The items, as JSON. */
  ORRERY_BACKUP_ITEMS: string;
  /** UID of a namespace, which changes when the cluster is rebuilt. */
  ORRERY_CLUSTER_UID: string;
  /** Name of the downstream cluster that has the items. @default the cluster of the stack has them */
  ORRERY_DOWNSTREAM?: string;
  /** Digest of the bucket's settings and of the schedule. */
  ORRERY_BACKUP_SETTINGS?: string;
  /** Set if databases use the Barman Cloud plugin. */
  ORRERY_BARMAN_PLUGIN?: string;
  /** Result of `presentItems`, as JSON. */
  ORRERY_PRESENT_ITEMS?: string;
}

export interface StepRecord {
  items: BackupItem[];
  clusterUid?: string;
  downstream?: string;
  /** Only for the step that schedules. */
  present?: Record<string, string>;
  barmanPlugin?: string;
}

/** @param properties inputs or outputs of a resource */
export function stepIn(properties: unknown): StepRecord {
  const environment = (valueAt(properties, ["environment"]) ?? {}) as Partial<StepEnvironment>;
  const {
    ORRERY_BACKUP_ITEMS: items = "[]",
    ORRERY_CLUSTER_UID: clusterUid,
    ORRERY_DOWNSTREAM: downstream,
    ORRERY_PRESENT_ITEMS: present,
    ORRERY_BARMAN_PLUGIN: barmanPlugin,
  } = environment;
  // In a preview, an unknown value is a placeholder: a text or an object.
  const isKnown = typeof present === "string" && present.startsWith("{");
  const plugin = barmanPlugin && { barmanPlugin };
  return {
    items: JSON.parse(items),
    clusterUid,
    downstream,
    ...plugin,
    present: isKnown ? JSON.parse(present) : undefined,
  };
}

/** Returns the steps that have run, for the stack's cluster and for its downstream clusters. */
export function deployedSteps({ resources }: Pick<Deployed, "resources">): StepRecord[] {
  return [...resources].map(({ outputs }) => stepIn(outputs)).filter(({ clusterUid }) => clusterUid !== undefined);
}

/** Returns the items that had no object when their backups were to be scheduled. */
export function missingItems({ items, present = {} }: StepRecord = { items: [] }): BackupItem[] {
  return items.filter((item) => !(itemId(item) in present));
}
