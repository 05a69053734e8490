import type { Problem } from "../config/problems.ts";

/**
 * A harmful setting in a stack file. It is refused if it is new. If the cluster already has it, the user must fix it or
 * accept it in `acceptRisks`.
 */
export interface Hazard {
  /** The problem's path is relative to `orrery:cluster`. */
  problem: Problem;
  /** Whether this run would cause the harm. False if the state is unknown. */
  isNew: boolean;
  /**
   * Whether a cluster that already has the setting only gets a warning, because it is known to work, or because another
   * check asks the user about the risk. @default the user must fix or accept it
   */
  onlyWarns?: true;
}
