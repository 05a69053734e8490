import type { StoredObjects } from "../../addons/ownership/footprints.ts";
import type { Deployed } from "../../model/facts.ts";
import { clusterOutputsIn } from "./cluster-outputs.ts";

/** Returns the objects and add-ons that the state has in some components. */
export function storedObjects({ resources }: Pick<Deployed, "resources">, ...components: string[]): StoredObjects {
  const { addons = [] } = clusterOutputsIn(resources);
  return {
    outputs: resources.within(...components).objects(),
    addons: Array.isArray(addons) ? addons.map(({ name }) => name) : [],
  };
}
