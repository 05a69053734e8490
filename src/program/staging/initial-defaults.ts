/**
 * Keeps a new or rebuilt cluster from getting newer "defaults" (a numbered set of chart and image versions) than its
 * staging cluster, which it names in `after`.
 */
import { type Defaults, oldestDefaults } from "../../config/defaults.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { includesDefaults } from "../../model/defaults/defaults.ts";
import type { Deployed, SharedFacts } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { deployedDefaults, initialDefaults } from "../charts/kept-defaults.ts";

/** Returns the older defaults that the cluster gets for now, and why; undefined if it gets those of its release. */
export async function firstDefaults(
  { after, release }: ClusterConfig,
  { releases, defaults: ofSite = oldestDefaults }: SharedFacts,
  deployed: Deployed,
  readCluster: (stack: string) => Promise<Deployed>,
): Promise<{ defaults: Defaults; cause: string; reason: "deployment" | "unknown" } | undefined> {
  const wanted = releases[release]?.defaults ?? deployedDefaults(deployed) ?? initialDefaults(deployed, ofSite);
  const least = deployedDefaults(deployed) ?? ofSite;
  if (after === undefined || deployed.release?.published || includesDefaults(least, wanted)) return undefined;
  // If the staging cluster's state is unreadable, continue with the older defaults instead of blocking the
  // installation.
  const staging = await observe(() => readCluster(after));
  if (!staging.isKnown)
    return {
      defaults: least,
      cause: `the state of cluster ${after} cannot be read: ${staging.reason}`,
      reason: "unknown",
    };
  const tried = deployedDefaults(staging.value);
  if (!tried || includesDefaults(tried, wanted)) return undefined;
  const cause = `cluster ${after} does not run the defaults ${wanted} yet`;
  return { defaults: includesDefaults(tried, least) ? tried : least, cause, reason: "deployment" };
}
