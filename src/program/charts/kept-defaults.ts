/**
 * Decides which "defaults", a numbered set of chart and image versions, a cluster uses if its release in
 * `Pulumi.shared.yaml` doesn't set `defaults`. It keeps the set that it was deployed with, so that updating Orrery
 * doesn't upgrade its add-ons.
 */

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
 * An empty object means the oldest defaults, so a plan that is made without the Pulumi state upgrades nothing.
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

/**
 * Returns the defaults that the site was first deployed with, or the newest for a new site.
 * @param shared the outputs of the stack `shared`; empty before its first `up`
 */
export function siteDefaults(shared: Outputs = {}): Defaults {
  return shared.releases === undefined ? newestDefaults : recordedIn(shared);
}

/** Returns whether the versions of a cluster with this release depend on what is deployed. */
export function needsState({ defaults = oldestDefaults }: Pick<ClusterFacts["release"], "defaults">): boolean {
  return defaults === oldestDefaults;
}

/** Returns the defaults in a cluster's stack outputs; undefined before its first successful `up`. */
export function deployedDefaults({ outputs }: Deployed): Defaults | undefined {
  return outputs && recordedIn(outputs());
}

/**
 * Returns the defaults of a cluster that has had no successful `up`. It gets the newest, unless a failed `up` has
 * already reached the add-ons. It then keeps the defaults of that attempt.
 * @param ofSite the site's defaults, which apply if that attempt has stored no others
 */
export function initialDefaults(deployed: Deployed, ofSite: Defaults): Defaults {
  const hasBegun = deployed.resources.has(types.platformAddons);
  return hasBegun ? storedDefaults(startedIn(deployed).defaults ?? ofSite) : newestDefaults;
}

/**
 * Returns the defaults that a cluster was deployed with, so that its plan keeps them.
 * @param ofSite the site's defaults, which a cluster gets if its state is unknown
 */
export function keptDefaults(
  config: ClusterConfig | undefined,
  deployed: Deployed | undefined,
  ofSite: Defaults = oldestDefaults,
): KeptDefaults {
  const defaults = deployed ? (deployedDefaults(deployed) ?? initialDefaults(deployed, ofSite)) : ofSite;
  const isOldest = defaults === oldestDefaults;
  // Only the oldest defaults keep versions of Orrery 1.3. A downstream cluster can have them even if this one doesn't.
  const canKeep = config && deployed && (isOldest || config.downstream);
  return {
    ...(isOldest ? {} : { defaults }),
    ...(canKeep ? earlierVersionsIn(config, storedCharts(deployed), deliveredIn(deployed)()) : {}),
  };
}
