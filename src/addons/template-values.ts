import { parseDocument } from "yaml";
import type { Values } from "./addon.ts";

/** Returns the values in a template, with expressions where they differ between clusters. */
export function valuesInTemplate(text: string): Values {
  const yaml = text.replace(/^\{\{- \$.*-\}\}\n/gm, "").replaceAll('{{ "{{" }}', "{{");
  // An unquoted expression parses as a map with a map as its key, which the parser would print a warning for.
  return (parseDocument(yaml, { logLevel: "error" }).toJS() as Values | null) ?? {};
}
