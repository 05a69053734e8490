/**
 * Handles the keys of `acceptRisks` that are only valid for one run. A key only counts as used after a successful run,
 * so an interrupted run can be repeated with it. Pure functions.
 */

import { appsLayoutOf } from "../../../config/downstream.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import type { GuardSettings } from "../../../config/overrides.ts";

export const layoutRisk = (cluster: string): string => `kustomization-${cluster}`;

/** Returns whether a successful `up` has already used the key. @param stored the settings of the last such `up` */
export function isUsedUp(key: string, stored: GuardSettings | undefined): boolean {
  const isStored = stored?.overrides.some(({ setting }) => setting === `acceptRisks.${key}`) ?? false;
  return isStored && !stored?.pendingRisks?.includes(key);
}

/**
 * Returns the key to add to `acceptRisks`, with `-run<number>` if `name` is used up; undefined if an unused key is set.
 */
export function missingConsent(
  name: string,
  { acceptRisks }: Pick<ClusterConfig, "acceptRisks">,
  stored: GuardSettings | undefined,
): string | undefined {
  if (keysFor(name, acceptRisks).some((key) => !isUsedUp(key, stored))) return undefined;
  let key = name;
  for (let run = 2; isUsedUp(key, stored); run++) key = `${name}-run${run}`;
  return key;
}

/**
 * Returns the keys that an `up` does not use up, because their change only happens with a Git push, which can come
 * later.
 */
export function pendingRisks({ acceptRisks, downstream }: ClusterConfig): string[] {
  if (downstream?.delivery !== "git") return [];
  return Object.entries(downstream.clusters).flatMap(([name, cluster]) =>
    appsLayoutOf(cluster, downstream) === "workloads" ? keysFor(layoutRisk(name), acceptRisks) : [],
  );
}

function keysFor(name: string, acceptRisks: ClusterConfig["acceptRisks"] = {}): string[] {
  return Object.keys(acceptRisks).filter((key) => acceptRisks[key] && key.replace(/-run\d+$/, "") === name);
}
