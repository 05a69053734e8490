/** In labs up to version 1.5, the facts of a configuration lack the annotations of its node. */
import { factsOf } from "./configuration.ts";
import type { ConfigurationFacts } from "./state.ts";

const byHash = new Map<string, ConfigurationFacts["annotations"]>();

/** @param textOf reads a configuration by its hash */
export function annotationsOf(
  { hash, annotations, talosTaints, nodeName }: ConfigurationFacts,
  textOf: (hash: string) => string,
): ConfigurationFacts["annotations"] {
  if (talosTaints) return annotations;
  if (!byHash.has(hash)) byHash.set(hash, factsOf(textOf(hash), nodeName, () => "").annotations);
  return byHash.get(hash);
}
