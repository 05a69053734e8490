import type { StoredObjects } from "../../addons/ownership/footprints.ts";
import type { Deployed } from "../../model/facts.ts";
import { isOfFamily } from "../../model/resource-types.ts";
import { isPartOf } from "../../model/urn.ts";
import { clusterOutputsIn } from "./cluster-outputs.ts";

/** Returns the objects and add-ons that the state has in some components. */
export function storedObjects(deployed: Pick<Deployed, "resources">, ...components: string[]): StoredObjects {
  const resources = deployed.resources?.() ?? [];
  const { addons = [] } = clusterOutputsIn(Object.fromEntries(resources.map((each) => [each.urn, each])));
  return {
    outputs: resources.flatMap(({ urn, type, outputs }) =>
      isOfFamily(type, "kubernetes") && components.some((each) => isPartOf(urn, each)) ? [outputs] : [],
    ),
    addons: Array.isArray(addons) ? addons.map(({ name }) => name) : [],
  };
}
