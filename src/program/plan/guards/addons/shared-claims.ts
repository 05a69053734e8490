/**
 * Finds external things that two clusters of a site would both manage ("claim"), such as DNS records, a tunnel or a Git
 * folder. Each is a decision: a risk that the user must fix or accept in the stack file. Pure functions.
 */
import type { OutsideClaim } from "../../../../addons/outside-claims.ts";
import { shortened } from "../../../../addons/plan/lost-volumes.ts";
import { type ClusterConfig, stackFileName } from "../../../../config/index.ts";
import { type Decision, describeFix } from "../../../../model/decisions.ts";
import type { ClusterPlan } from "../../cluster-plan.ts";
import type { Draft } from "../../draft.ts";
import { claimsOf, type SiteClaim } from "../../site-claims.ts";
import { nodesWithVms } from "../proxmox/vm-id-conflicts.ts";
import { isFirstInstallation } from "./installed.ts";

/** Returns a decision for each add-on of the stack's clusters that harms another cluster, or that another one harms. */
export function sharedClaimDecisions(draft: Draft, plan: ClusterPlan): Decision[] {
  const { stack, site } = draft;
  const ofStack = (name: string): SiteClaim[] =>
    site.clusters[name] ? claimsOf(name, site.clusters[name], site.shared) : [];
  const own = ofStack(stack);
  if (own.length === 0) return [];
  const bySystem = Map.groupBy(Object.keys(site.clusters).flatMap(ofStack), ({ system }) => system);
  const decisions = own.flatMap((claim) => {
    const { cluster, addon, isDownstream } = claim;
    const riskWith = (other: SiteClaim): string =>
      `${addon}-${isDownstream ? `of-${cluster}-` : ""}shared-with-${other.cluster}`;
    const owner = isDownstream ? plan.managed?.find(({ name }) => name === cluster) : plan;
    const planned = owner?.addons.find(({ name }) => name === addon);
    const isNew =
      planned !== undefined && isFirstInstallation(draft, plan, planned, isDownstream ? cluster : undefined);
    const others = (bySystem.get(claim.system) ?? [])
      .filter((other) => other.cluster !== cluster && collide(claim, other))
      .filter((other) => !plan.config.acceptRisks?.[riskWith(other)] && (isNew || !isLaterCopy(other.stack, draft)));
    const [first] = others;
    if (!first) return [];
    const risk = claim.harm
      ? `${addon} in ${cluster} ${claim.harm(shortened([...new Set(others.map((other) => other.cluster))]))}`
      : `${first.addon} in ${first.cluster} ${first.harm?.(cluster)}`;
    const fix = fixOf(claim, isNew) ?? fixElsewhere(others);
    const set = Object.fromEntries(others.map((other) => [`acceptRisks.${riskWith(other)}`, true]));
    return [{ risk, fix, accept: { set } }];
  });
  // Merge duplicates: Argo CD or Flux has one claim for each of its folders, and one edit moves them all.
  return [...Map.groupBy(decisions, ({ accept }) => JSON.stringify(accept)).values()].flatMap((same) => same[0] ?? []);
}

/**
 * Returns whether this stack has VMs and `other` has none yet. It's then `other` that must change, before its first
 * `up`.
 */
function isLaterCopy(other: string, { stack, site, existing: { guests = [] } }: Draft): boolean {
  const hasVms = (name: string): boolean => {
    const config = site.clusters[name] as ClusterConfig;
    return nodesWithVms(config, config.name ?? name, guests).length > 0;
  };
  return site.clusters[other]?.metal.length === 0 && hasVms(stack) && !hasVms(other);
}

function collide(one: OutsideClaim, other: OutsideClaim): boolean {
  const isWithin = (part: string, outer: string): boolean => outer === "" || `${part}/`.startsWith(`${outer}/`);
  const excluded = [...(one.excludedParts ?? []), ...(other.excludedParts ?? [])];
  const covered = (inner: OutsideClaim, outer: OutsideClaim): string[] =>
    inner.parts.filter((part) => outer.parts.some((each) => isWithin(part, each)));
  const harms = (from: OutsideClaim, to: OutsideClaim): boolean =>
    from.harm !== undefined && (from.owner === undefined || from.owner === to.owner);
  return (
    (harms(one, other) || harms(other, one)) &&
    [...covered(one, other), ...covered(other, one)].some((part) => !excluded.some((each) => isWithin(part, each)))
  );
}

function fixOf({ fix, cluster, addon, isDownstream }: SiteClaim, isNew: boolean): Decision["fix"] | undefined {
  const found = fix(isNew);
  const path = `${isDownstream ? `downstream.clusters.${cluster}.` : ""}addons.${addon}`;
  if (found === undefined) return undefined;
  if (typeof found === "string") return `change ${path}: ${found}`;
  return {
    ...found,
    set: Object.fromEntries(Object.entries(found.set).map(([key, value]) => [`${path}.${key}`, value])),
  };
}

/** Returns the edits for the other stacks. Their states are unknown, so each edit must be safe for a running add-on. */
function fixElsewhere(others: readonly SiteClaim[]): string {
  const edits = others.flatMap((other) => {
    const fix = fixOf(other, false);
    return fix ? `${describeFix(fix)} in ${stackFileName(other.stack)}` : [];
  });
  return [...new Set(edits)].join(", and ") || "give one of the clusters settings of its own";
}
