/** Finds settings that are deployed but not yet in effect. Both the program and the commands use it. */

import type { AddonPlan } from "../../addons/addon.ts";
import { entryOf } from "../../addons/versions/upgrade-rules.ts";
import type { Deployed } from "../../model/facts.ts";
import type { RemainingOptions } from "../../operations/pending-settings/checks.ts";
import { findRemaining, isSilent } from "../../operations/pending-settings/find-pending.ts";
import type { Remaining } from "../../operations/pending-settings/finding.ts";
import type { AddonWithObjects } from "../../operations/pending-settings/idle-addons.ts";
import { expectedPlatform } from "./expected-platform.ts";
import { type RemainingRequest, readingOfFeatures } from "./reading.ts";

/** Returns such settings for a cluster, its add-ons and the clusters that it manages. Never throws. */
export async function readRemaining(request: RemainingRequest): Promise<Remaining[]> {
  const { plan, deployed, ...options } = request;
  const addons = deployed
    ? withChecks(
        expectedPlatform(deployed, plan?.addons).addons.map(({ name, namespace = name, objects }) => ({
          name,
          namespace,
          objects,
        })),
      )
    : addonsToCheck(plan?.addons, deployed);
  const own = await findRemaining({
    ...options,
    deployed,
    planned: plan?.facts.nodes,
    allowsPluginChange: plan?.config.allowNetworkPluginChange,
    addons,
  });
  if (isSilent(own, options.cluster.nodes.length)) return own;
  const ofFeatures = await Promise.all(readingOfFeatures().map(async ({ remaining }) => remaining?.(request) ?? []));
  return [...own, ...ofFeatures.flat()];
}

/**
 * Returns the planned add-ons with their checks. The add-ons' Helm values are only included if `deployed` is undefined,
 * which means that an `up` has just deployed this plan.
 */
export function addonsToCheck(addons: readonly AddonPlan[] | undefined, deployed: Deployed | undefined): Checked {
  return withChecks(
    (addons ?? []).map(({ name, namespace, values, objects }) => ({
      name,
      namespace: namespace.name,
      objects,
      ...(!deployed && { values }),
    })),
  );
}

type Checked = NonNullable<RemainingOptions["addons"]>;

function withChecks(addons: readonly AddonWithObjects[]): Checked {
  return addons.map((addon) => ({ ...addon, checks: entryOf(addon.name)?.remaining ?? [] }));
}
