import { type Document, isMap, isScalar, type Pair, visit } from "yaml";
import { isPlainSecret } from "./secret-text.ts";

/**
 * YAML reads `{ password: ab,cd }` as the password `ab` and a key `cd`, which an error would show. This joins the parts
 * in Orrery's own objects, so that the whole text is refused as a secret in plain text.
 */
export function joinSplitSecrets(document: Document.Parsed): void {
  const config = document.get("config");
  for (const { key, value } of isMap(config) ? config.items : []) {
    if (!String(key).startsWith("orrery:") || !isMap(value)) continue;
    visit(value, {
      // Values of charts can have any key, as in `{ token: 5, debug }`.
      Pair: (_key, pair) => (String(pair.key) === "values" ? visit.SKIP : undefined),
      Map(_key, map) {
        if (map.flow) map.items = joined(map.items);
      },
    });
  }
}

function joined(pairs: Pair[]): Pair[] {
  const kept: Pair[] = [];
  for (const pair of pairs) {
    const { key, value: start } = kept.at(-1) ?? {};
    // A key without a colon has no value at all; with a colon, it has an empty scalar.
    const isRest = pair.value === null && isScalar(start) && start.type === "PLAIN";
    if (isRest && isPlainSecret(String(key), start.source ?? "")) start.value = `${start.value},${pair.key}`;
    else kept.push(pair);
  }
  return kept;
}
