/**
 * Builds a decision: a risk that the user must fix, or accept in the stack file, before `up` continues. These risks
 * have no setting of their own, so `acceptRisks` accepts them by name. Pure functions.
 */
import type { ClusterConfig } from "../../../config/index.ts";
import type { Decision } from "../../../model/decisions.ts";

/** @param fix how to get rid of the risk. @returns nothing if the stack file accepts it */
export function unlessAccepted(
  { acceptRisks }: ClusterConfig,
  name: string,
  risk: string,
  fix: Decision["fix"],
): Decision[] {
  return acceptRisks?.[name] ? [] : [{ risk, fix, accept: { set: { [`acceptRisks.${name}`]: true } } }];
}
