/** Finds the defaults that a cluster keeps as long as its release names none. */

import { type Defaults, newestDefaults, oldestDefaults, storedDefaults } from "../../config/defaults.ts";
import type { ClusterConfig } from "../../config/index.ts";
import type { ClusterFacts, Deployed } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import { deliveredIn } from "../read/delivered.ts";
import { earlierVersionsIn } from "./earlier-versions.compat.ts";
import { startedIn } from "./started-defaults.ts";
import { storedCharts } from "./stored-charts.ts";

/**
 * The defaults and versions that a cluster keeps after an update of Orrery.
 * Without any field, these are the oldest defaults, so a plan that knows no state upgrades nothing.
 */
export type KeptDefaults = Pick<ClusterFacts, "defaults" | "earlierVersions">;

interface Outputs {
  releases?: unknown;
  orreryDefaults?: unknown;
}

/** Returns the stack output that records the defaults. A stack without it has the oldest. */
export function defaultsOutput(defaults: Defaults): { orreryDefaults?: Defaults } {
  return defaults === oldestDefaults ? {} : { orreryDefaults: defaults };
}

function recordedIn({ orreryDefaults = oldestDefaults }: Outputs): Defaults {
  return storedDefaults(orreryDefaults);
}

/** Returns the defaults that a site began with. @param shared the outputs of that stack; none before its first `up` */
export function siteDefaults(shared: Outputs = {}): Defaults {
  return shared.releases === undefined ? newestDefaults : recordedIn(shared);
}

/** Returns whether the versions of a cluster with this release depend on what is deployed. */
export function needsState({ defaults = oldestDefaults }: Pick<ClusterFacts["release"], "defaults">): boolean {
  return defaults === oldestDefaults;
}

/** Returns the defaults that a cluster has recorded; undefined before its first successful `up`. */
export function deployedDefaults({ outputs }: Deployed): Defaults | undefined {
  return outputs && recordedIn(outputs());
}

/**
 * Returns the defaults of a cluster before its first successful `up`: the newest, until that has begun with the add-ons.
 * @param ofSite those of a first `up` that has recorded no others
 */
export function initialDefaults(deployed: Deployed, ofSite: Defaults): Defaults {
  const hasBegun = deployed.resources?.().some(({ type }) => type === types.platformAddons);
  return hasBegun ? storedDefaults(startedIn(deployed).defaults ?? ofSite) : newestDefaults;
}

/**
 * Returns the defaults that a cluster was deployed with, so that its plan keeps them.
 * @param ofSite for a cluster whose state is unknown
 */
export function keptDefaults(
  config: ClusterConfig | undefined,
  deployed: Deployed | undefined,
  ofSite: Defaults = oldestDefaults,
): KeptDefaults {
  const defaults = deployed ? (deployedDefaults(deployed) ?? initialDefaults(deployed, ofSite)) : ofSite;
  const isOldest = defaults === oldestDefaults;
  // The release of a downstream cluster can have older defaults than its management cluster.
  const canKeep = config && deployed && (isOldest || config.downstream);
  return {
    ...(isOldest ? {} : { defaults }),
    ...(canKeep ? earlierVersionsIn(config, storedCharts(deployed), deliveredIn(deployed)()) : {}),
  };
}
