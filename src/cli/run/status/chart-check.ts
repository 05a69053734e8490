import type { AddonPlan } from "../../../addons/addon.ts";
import type { DriftedObject } from "../../../operations/addons/chart-drift.ts";

/** A feature's part in one comparison of a stack's charts. `cluster` is undefined for the stack's own cluster. */
export interface ChartCheck {
  /**
   * Reports differences that Helm's records don't show, and returns the add-ons for which Helm has no record.
   * @throws Error if a cluster does not answer
   */
  compare?(
    addons: readonly AddonPlan[],
    cluster: string | undefined,
    report: (addon: AddonPlan, text: string) => void,
  ): Promise<AddonPlan[]>;
  /** Returns how to get a missing PVC or database back with its data. `up` then does not create an empty one. */
  restoreStep?(data: MissingData, cluster: string | undefined): string | undefined;
}

export type MissingData = NonNullable<DriftedObject["data"]>;
