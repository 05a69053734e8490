import type { Override } from "../../config/overrides.ts";
import type { ReleaseChanges } from "../../model/chart-changes.ts";
import type { Effect, PlannedChange, PlannedUpgrade, Warning } from "../../model/effects.ts";
import type { ReportedVerdict } from "../../model/verdict.ts";
import type { WaitsFor } from "../../model/waits.ts";
import type { Comparison } from "./comparison.ts";

/**
 * A switch to another tool that manages something: the old tool's resources are deleted, and the workloads keep
 * running.
 */
export interface Move {
  addon?: string;
  cluster?: string;
  /** The platform of all downstream clusters. */
  platform?: "downstream";
  /** `direct`, `argocd`, `flux` or `sveltos`; for a cluster `cluster-api` or `tenant-cluster`. */
  from: string;
  to: string;
}

export interface Change {
  urn: string;
  operation: "create" | "update" | "replace" | "delete";
  /** Changed top-level properties, for updates and replacements; never their values. */
  properties: string[];
  /** Effect of the change, if it is more than changed properties; only in a preview. Contains no secrets. */
  effect?: string;
  /** Changed settings of a node or a VM: `memoryMiB: 4096 -> 8192`; only in a preview. Contains no secrets. */
  values?: string[];
}

/** The data that the program has reported in one operation. */
export interface Reported {
  /** By URN. */
  changes: Map<string, PlannedChange>;
  upgrade?: PlannedUpgrade;
  /** @default none */
  fixes?: string[];
  /** The warnings that carry structured data, keyed by their text, which begins with their resource. */
  warnings: Map<string, Warning>;
}

/** Key of the {@link Reported} data. It is a symbol, so that JSON omits the field. */
export const reported: unique symbol = Symbol("reported");

/** The data of a summary. `orrery` collects it from the events of the engine, and the program from its hooks. */
export interface Plan {
  stack: string;
  /** Changes of the run; in a preview, planned ones. */
  changes: Change[];
  /**
   * Changes inside new and changed charts, as planned; in a preview, and in an `up` that has succeeded.
   * @default none
   */
  charts?: ReleaseChanges[];
  /**
   * Reasons for the changes that come from a newer Orrery; in a preview, and in an `up` that has succeeded.
   * @default none
   */
  fixes?: string[];
  /** Steps of the planned upgrade; only in a preview. */
  upgrade?: string;
  /** Effects of `up` on nodes and data, as planned. A preview also has all that `up` refuses. @default none */
  effects?: Effect[];
  /** Changes that `up` leaves out until another cluster has proven them; in a preview and an `up`. @default none */
  waitsFor?: WaitsFor[];
  /** The data behind the texts of a preview. */
  [reported]?: Reported;
  /**
   * The results of all safety checks that didn't simply allow the run; only in a preview, and in an `up` that its plan
   * has stopped. @default none
   */
  verdicts?: ReportedVerdict[];
  /** Texts of the verdicts that make `up` fail. In a failed run, they include the causes. @default none */
  refusals?: string[];
  /** Settings that weaken a guard; only in a preview and a status. @default none */
  overrides?: Override[];
  /** Versions, nodes and add-ons before and after the changes; only in a preview that has run the engine. */
  comparison?: Comparison;
  warnings: string[];
  moves: Move[];
  failure?: { causes: { message: string }[] };
}
