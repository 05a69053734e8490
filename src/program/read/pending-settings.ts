/** The list of settings that are not in effect, for the program and for every command. */
import type { AddonPlan } from "../../addons/addon.ts";
import { entryOf } from "../../addons/versions/upgrade-rules.ts";
import { findDownstreamRemaining } from "../../features/downstream/operations/pending-settings.ts";
import type { Deployed } from "../../model/facts.ts";
import type { RemainingOptions } from "../../operations/pending-settings/checks.ts";
import { findRemaining, isSilent } from "../../operations/pending-settings/find-pending.ts";
import type { Remaining } from "../../operations/pending-settings/finding.ts";
import type { AddonWithObjects } from "../../operations/pending-settings/idle-addons.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import { expectedPlatform } from "./expected-platform.ts";

export interface RemainingRequest
  extends Pick<RemainingOptions, "stack" | "cluster" | "vms" | "state" | "configurationOf"> {
  /** @default the stack has no valid stack file */
  plan?: ClusterPlan;
  /** @default an `up` has just deployed `plan` */
  deployed?: Deployed;
}

/** Checks a cluster, its add-ons and its downstream clusters. Never throws. */
export async function readRemaining({ plan, deployed, ...options }: RemainingRequest): Promise<Remaining[]> {
  const planned = (addons: readonly AddonPlan[] = []): AddonWithObjects[] =>
    addons.map(({ name, namespace, values, objects }) => ({
      name,
      namespace: namespace.name,
      objects,
      ...(!deployed && { values }),
    }));
  const addons = deployed
    ? expectedPlatform(deployed, plan?.addons).addons.map(({ name, namespace = name, objects }) => ({
        name,
        namespace,
        objects,
      }))
    : planned(plan?.addons);
  const stored = (deployed?.outputs?.().downstream as { clusters?: string[] } | undefined)?.clusters;
  const names = deployed ? stored : plan?.downstream?.clusters.map(({ name }) => name);
  const clusters = (names ?? []).map((name) => [name, withChecks(planned(plan?.downstream?.addons[name]))]);

  const own = await findRemaining({
    ...options,
    deployed,
    planned: plan?.facts.nodes,
    allowsPluginChange: plan?.config.allowNetworkPluginChange,
    addons: withChecks(addons),
  });
  if (isSilent(own, options.cluster.nodes.length)) return own;
  return [...own, ...(await findDownstreamRemaining(options.stack, options.cluster, Object.fromEntries(clusters)))];
}

function withChecks(addons: readonly AddonWithObjects[]): NonNullable<RemainingOptions["addons"]> {
  return addons.map((addon) => ({ ...addon, checks: entryOf(addon.name)?.remaining ?? [] }));
}
