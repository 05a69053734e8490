import type { Deployed } from "../../model/facts.ts";
import { deployedIn } from "../../program/read/deployed.ts";
import { type Bag, type ExportedState, resourcesOf } from "./format.ts";
import { isMarkedSecret } from "./secrets.ts";

/** Returns the cluster that a state describes. */
export function deployedOf(state: ExportedState): Deployed {
  const current = resourcesOf(state).filter((each) => !each.delete);
  return deployedIn(
    Object.fromEntries(
      current.map(({ urn, type, inputs, outputs = {} }) => [
        urn,
        { type, inputs, outputs: withReadableValues(outputs) },
      ]),
    ),
  );
}

/** The chart values of an imported release are one secret. Empty values count as unknown. */
function withReadableValues(outputs: Bag): Bag {
  return isMarkedSecret(outputs.values) ? { ...outputs, values: {} } : outputs;
}
