import type { Deployed } from "../../model/facts.ts";
import { StoredResources } from "../../model/stored-resources.ts";
import { deployedIn } from "../../program/read/deployed.ts";
import { type Bag, type ExportedState, storedIn } from "./format.ts";
import { isMarkedSecret } from "./secrets.ts";

/** Returns the cluster that a state describes. */
export function deployedOf(state: ExportedState): Deployed {
  const readable = Array.from(storedIn(state), (each) => ({ ...each, outputs: withReadableValues(each.outputs) }));
  return deployedIn(StoredResources.of(readable));
}

/** The chart values of an imported release are one secret. Empty values count as unknown. */
function withReadableValues(outputs: Bag): Bag {
  return isMarkedSecret(outputs.values) ? { ...outputs, values: {} } : outputs;
}
