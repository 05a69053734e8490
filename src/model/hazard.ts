import type { Problem } from "../config/problems.ts";

/** A setting that does harm. */
export interface Hazard {
  /** Its path is relative to `orrery:cluster`. */
  problem: Problem;
  /** Whether this run would cause the harm. False if the state is unknown. */
  isNew: boolean;
  /** Whether a cluster that already has the setting is known to work, or has its own decision. @default it needs one */
  onlyWarns?: true;
}
