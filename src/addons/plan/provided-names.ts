/** Checks the entries of `provided` and `provides` against the capabilities that the add-ons have. */
import type { ClusterConfig } from "../../config/index.ts";
import { pathOf } from "../../config/problems.ts";
import { either, suggestion } from "../../config/suggest.ts";
import type { Addon, ClusterFacts, Problem } from "../addon.ts";
import type { Selected } from "./addon-selection.ts";
import { possibleCapabilities } from "./capabilities.ts";

/**
 * Capabilities that are always valid, because Orrery itself reads them, or because add-ons only provide them with
 * certain settings. An entry that ends with a colon accepts any name after it.
 */
const general = `alert-receiver cni default-storage-class load-balancer reloader
  cluster-issuer: crd: delivery: dns: gateway: ingress-class: secret: service: storage-class:`.split(/\s+/);

export function providedNameProblems(
  config: ClusterConfig,
  catalogue: readonly Addon[],
  selected: readonly Selected[],
  facts: ClusterFacts,
): Problem[] {
  const lists = Object.entries(config.addons).map(([name, addon]) => ({
    place: ["addons", name, "provides"],
    names: (typeof addon === "object" && addon.provides) || [],
  }));
  const place = facts.clusterApi ? ["downstream", "provided"] : ["provided"];
  const others = [{ place, names: config.provided }, ...lists]
    .flatMap(({ place, names }) => names.map((value, index) => ({ path: pathOf([...place, index]), value })))
    .filter(({ value }) => !general.includes(kindOf(value)));
  if (others.length === 0) return [];
  const known = [...new Set([...general, ...capabilitiesIn(catalogue, selected, facts).map(kindOf)])].sort();
  return others
    .filter(({ value }) => !known.includes(kindOf(value)))
    .map((entry) => {
      const hint = suggestion(kindOf(entry.value), known);
      const allowed = either(known.map((each) => each.replace(/:$/, ":<name>")));
      return { ...entry, message: "is nothing that an add-on provides or needs", ...(hint ? { hint } : { allowed }) };
    });
}

/**
 * Returns the capabilities that a stack file can list. Talos extensions are left out, because they come from the node's
 * image.
 */
function capabilitiesIn(catalogue: readonly Addon[], selected: readonly Selected[], facts: ClusterFacts): string[] {
  const provided = possibleCapabilities(catalogue, facts);
  const needed = selected.flatMap(({ addon, settings }) => addon.needs?.(facts, settings) ?? []);
  return [...provided, ...needed.map(({ capability }) => capability)].filter(
    (each) => !/^(extension:|add-on )/.test(each),
  );
}

function kindOf(capability: string): string {
  return capability.replace(/:.*/, ":");
}
