import type { Deployed } from "../../facts/facts.ts";
import { deployedIn } from "../../stacks/read/deployed.ts";
import { type ExportedState, resourcesOf } from "./format.ts";

/** Returns the cluster that a state describes. */
export function deployedOf(state: ExportedState): Deployed {
  const current = resourcesOf(state).filter((each) => !each.delete);
  return deployedIn(
    Object.fromEntries(current.map(({ urn, type, inputs, outputs = {} }) => [urn, { type, inputs, outputs }])),
  );
}
