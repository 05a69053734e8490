import type { CommandLines } from "../cli/dispatch/command-lines.ts";
import type { Status } from "../cli/run/status/feature-status.ts";

/**
 * The default export of `feature.ts` in a feature's directory, which shows what the feature adds to a run. Each key loads
 * one part. The entry file itself only imports types, because every command loads it.
 */
export interface Feature {
  /** Its commands. They are in the entry file itself, because `--help` lists them. */
  commands?: () => CommandLines[];
  /** What it reads and reports about a cluster, in `status`, after `up`, and in `drift`, `report` and `support`. */
  status?: () => Status;
}
