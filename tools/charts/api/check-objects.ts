/** Validates objects against the Kubernetes API of the clusters that they are for. */
import type { Bag } from "../../../src/addons/charts/chart-files.ts";
import { ApiServer, type KnownDefinition } from "./api-server.ts";
import { definitionsOf } from "./definitions.ts";
import type { OpenApi } from "./openapi.ts";

export interface ObjectSet {
  /** Name of the add-on, or another owner of the objects. */
  entry: string;
  /** Source of the objects: `the chart`, `delivery by flux`. */
  from: string;
  clusters: string[];
  kubernetes: string;
  objects: readonly Bag[];
}

export interface CheckedObjects {
  /** Problems by add-on and message, with the affected clusters. */
  problems: Map<string, Map<string, string[]>>;
  checked: number;
  /** Number of objects of kinds without a definition, by `<apiVersion> <Kind>`. */
  undefinedKinds: Map<string, number>;
}

/**
 * Checks objects, each against the Kubernetes version of its clusters.
 * @param openApis API descriptions by version; objects for other versions are skipped
 * @param definitions custom resource definitions in addition to those among the objects
 */
export function checkObjects(
  sets: readonly ObjectSet[],
  openApis: ReadonlyMap<string, OpenApi>,
  definitions: readonly Bag[],
): CheckedObjects {
  const result: CheckedObjects = { problems: new Map(), checked: 0, undefinedKinds: new Map() };
  for (const [kubernetes, openApi] of openApis) {
    const own = sets.filter((set) => set.kubernetes === kubernetes);
    const server = new ApiServer(kubernetes, openApi, known(sets, definitions));
    for (const set of own) {
      for (const object of set.objects) note(result, set, object, server.problems(object, set.entry));
    }
  }
  return result;
}

/** Returns the definitions of all charts, without duplicates for several clusters. */
function known(sets: readonly ObjectSet[], additional: readonly Bag[]): KnownDefinition[] {
  const definitions = new Map<string, KnownDefinition>();
  for (const { entry, objects } of sets) {
    for (const definition of objects.flatMap(definitionsOf)) {
      definitions.set(`${entry} ${definition.kind}`, { ...definition, entry });
    }
  }
  return [...definitions.values(), ...additional.flatMap(definitionsOf)];
}

function note(result: CheckedObjects, { entry, from, clusters }: ObjectSet, object: Bag, found?: string[]): void {
  if (!found) {
    const kind = `${object.apiVersion} ${object.kind}`;
    result.undefinedKinds.set(kind, (result.undefinedKinds.get(kind) ?? 0) + 1);
    return;
  }
  result.checked += 1;
  if (found.length === 0) return;
  const sentences = result.problems.get(entry) ?? new Map<string, string[]>();
  result.problems.set(entry, sentences);
  for (const problem of found) {
    const sentence = `${from}: ${problem}`;
    sentences.set(sentence, [...new Set([...(sentences.get(sentence) ?? []), ...clusters])]);
  }
}
