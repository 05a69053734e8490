/** Warns about keys of `acceptRisks` that accept nothing. Pure functions. */
import { describe } from "../../../config/problems.ts";
import { suggestion } from "../../../config/suggest.ts";
import type { Decision } from "../../../model/decisions.ts";
import { deliveredTag } from "../../charts/image-steps.ts";
import { storedGuardSettings } from "../../read/guard-settings.ts";
import type { ClusterPlan } from "../cluster-plan.ts";
import type { Draft } from "../draft.ts";
import { isUsedUp } from "./one-run-risks.ts";
import { riskKindOf, riskKinds } from "./risk-keys.ts";
import { waitsForVersions } from "./upgrades/known-leaks.ts";

/**
 * Warns about unknown keys, and about keys that are no longer needed by their rule `endsWith` in risk-keys.ts.
 * @param decisionsOf returns the risks that a plan asks the user to accept, for all keys with `endsWith: "plan"`
 */
export function unusedRiskWarnings(
  { known, delivered }: Pick<Draft, "known" | "delivered">,
  plan: ClusterPlan,
  decisionsOf: (plan: ClusterPlan) => Decision[],
): string[] {
  const keys = Object.entries(plan.config.acceptRisks ?? {}).flatMap(([key, isAccepted]) => (isAccepted ? key : []));
  let asked: string[] | undefined;
  const isUnneeded = {
    plan: (key: string): boolean => {
      // Don't warn for a new or recovered cluster, or one that waits for versions, because it may still need the key.
      if (!known?.isBootstrapped || known.isRebuilt || waitsForVersions(plan)) return false;
      asked ??= decisionsOf({ ...plan, config: { ...plan.config, acceptRisks: {} } }).flatMap(({ accept }) =>
        Object.keys(accept.set),
      );
      return !asked.includes(`acceptRisks.${key}`);
    },
    up: (key: string): boolean => isUsedUp(key, known && storedGuardSettings(known.resources)),
    version: (key: string): boolean => {
      const [, cluster, addon, major, minor] =
        /-backup-(?:(.+)\/)?(openbao|seaweedfs|zitadel)-(\d+)-(\d+)$/.exec(key) ?? [];
      if (!addon) return true;
      const tag = deliveredTag(delivered(), addon as Parameters<typeof deliveredTag>[1], cluster);
      const [hasMajor = 0, hasMinor = 0] = (tag?.match(/\d+/g) ?? []).map(Number);
      return (hasMajor - Number(major) || hasMinor - Number(minor)) >= 0;
    },
  };
  return keys.flatMap((key) => {
    const [path, kind] = [`acceptRisks.${key}`, riskKindOf(key)];
    if (!kind) {
      const names = riskKinds.flatMap((each) => (each.key.includes("<") ? [] : each.key));
      const hint = suggestion(key, names) ?? "remove it; docs/reference/guards.md#accepted-risks lists the keys";
      return describe({ path, message: "is not a known risk, so it accepts nothing", hint });
    }
    return kind.endsWith && isUnneeded[kind.endsWith](key)
      ? describe({ path, message: "is no longer needed", hint: "remove it" })
      : [];
  });
}
