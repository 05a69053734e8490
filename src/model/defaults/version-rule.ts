/**
 * Selects the version of a chart from other versions of its cluster. A rule is data, so that released.json can store
 * it.
 */
import { compareVersions } from "../../config/compatibility.ts";

/** `downstreamKubernetes` is the oldest version in the downstream clusters. */
type RuleInput = "kubernetes" | "cilium" | "gatewayApi" | "downstreamKubernetes";

/** The keys are the first minor versions that each row supports, in ascending order. */
interface RuleTable {
  readonly [from: string]: VersionRule;
}

/** A version, or a table for one input: `{ kubernetes: { "1.31": "0.26.1", "1.34": "0.29.0" } }`. */
export type VersionRule = string | { readonly [input in RuleInput]?: RuleTable };

/**
 * Returns the version that a rule selects. An input older than all rows gets the first row, and a missing input the
 * last.
 */
export function applyRule(rule: VersionRule, inputOf: (input: RuleInput) => string | undefined): string {
  if (typeof rule === "string") return rule;
  const [[input, table]] = Object.entries(rule) as [[RuleInput, RuleTable]];
  const version = inputOf(input);
  const applies = ([from]: [string, VersionRule]): boolean => !version || compareVersions(from, version) <= 0;
  const [, row] = Object.entries(table).reduce((chosen, next) => (applies(next) ? next : chosen));
  return applyRule(row, inputOf);
}

export function versionsInRule(rule: VersionRule): string[] {
  return typeof rule === "string" ? [rule] : Object.values(rule).flatMap(Object.values).flatMap(versionsInRule);
}
